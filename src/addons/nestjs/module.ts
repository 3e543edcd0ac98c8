import { randomUUID } from 'node:crypto'
import { ModulesContainer } from '@nestjs/core'
import { checkOptions, describe } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { RAFTMESH_HANDLE, RAFTMESH_NODE } from './decorators.js'
import { RaftmeshHealthIndicator } from './health.js'
import { RunningNode } from './running-node.js'
import { Shutdown } from './shutdown.js'
import { Workers } from './workers.js'
import type { DynamicModule, FactoryProvider, InjectionToken, Type } from '@nestjs/common'
import type { RaftmeshModuleOptions } from './running-node.js'

/** Options of {@link RaftmeshModule.forRootAsync}. */
export interface RaftmeshModuleAsyncOptions {
  /** Modules that export the providers in `inject`. */
  imports?: DynamicModule['imports'] | undefined
  /** Providers that `useFactory` gets as its arguments. */
  inject?: FactoryProvider['inject'] | undefined
  /** Returns the options of the module. */
  useFactory: FactoryProvider<RaftmeshModuleOptions>['useFactory']
}

const OPTIONS = Symbol('raftmesh options')
const SHUTDOWN_HOOKS = Symbol('raftmesh shutdown hooks')
const IMPORT_ID = Symbol('raftmesh import')

/** A module of its own, because the workers need another position in the order of hooks than the node. */
class RaftmeshWorkersModule {}

/**
 * Starts a node with the application, runs the methods that have {@link CronHandler} or {@link QueueHandler}, and stops both in order. The
 * module is global: import it once.
 */
export class RaftmeshModule {
  /** Returns the module for options that are known at once. */
  static forRoot (options: RaftmeshModuleOptions): DynamicModule { return RaftmeshModule.forRootAsync({ useFactory: () => options }) }

  /** Returns the module for options that come from other providers, such as a `ConfigService`. */
  static forRootAsync (options: RaftmeshModuleAsyncOptions): DynamicModule {
    checkOptions(options ?? null, ['imports', 'inject', 'useFactory'], 'the options of forRootAsync')
    const { imports = [], inject = [], useFactory } = options
    if (typeof useFactory !== 'function') throw new InvalidArgumentError(`useFactory must be a function, got ${describe(useFactory)}`)
    const hooks: FactoryProvider = { provide: SHUTDOWN_HOOKS, inject: [Shutdown], useFactory: (shutdown: Shutdown) => shutdown.hooks() }
    const workers = [construct(Workers, RunningNode, RAFTMESH_HANDLE, ModulesContainer), construct(Shutdown, RunningNode, Workers), hooks]
    const exported: FactoryProvider[] = [
      { provide: RunningNode, inject: [OPTIONS, ModulesContainer], useFactory: start },
      { provide: RAFTMESH_HANDLE, inject: [RunningNode], useFactory: ({ handle }: RunningNode) => handle },
      { provide: RAFTMESH_NODE, inject: [RunningNode], useFactory: ({ node }: RunningNode) => node },
      construct(RaftmeshHealthIndicator, RunningNode, ModulesContainer)
    ]
    return {
      module: RaftmeshModule,
      global: true,
      imports: [...imports, { module: RaftmeshWorkersModule, providers: workers, exports: [Shutdown] }],
      // Without the id, Nest 10 would take a second import for the first, and ignore its options.
      providers: [{ provide: OPTIONS, inject, useFactory }, { provide: IMPORT_ID, useValue: randomUUID() }, hooks, ...exported],
      exports: exported.map(({ provide }) => provide)
    }
  }
}

function construct (Class: Type, ...inject: InjectionToken[]): FactoryProvider<unknown> {
  return { provide: Class, inject, useFactory: (...values: unknown[]): unknown => new Class(...values) }
}

async function start (options: RaftmeshModuleOptions, modules: ModulesContainer): Promise<RunningNode> {
  const all = [...modules.values()]
  if (all.filter(({ metatype }) => metatype === RaftmeshModule).length > 1) {
    throw new InvalidArgumentError('The application imports RaftmeshModule twice: import it once, and join more namespaces on its node')
  }
  // Nest starts modules by falling distance from the root, and has no hook before onModuleDestroy. As an ordinary import, the workers
  // would still run while other providers are destroyed.
  for (const module of all) {
    if (module.metatype === RaftmeshWorkersModule) module.distance = -1
    if (module.metatype === RaftmeshModule) module.distance = Infinity
  }
  return await RunningNode.start(options)
}
