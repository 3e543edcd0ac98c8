import { NestFactory } from '@nestjs/core'
import { onTestFinished } from 'vitest'
import { RAFTMESH_HANDLE, RaftmeshHealthIndicator, RaftmeshModule } from '../../src/addons/nestjs/index.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import type { DynamicModule, INestApplicationContext, Provider, Type } from '@nestjs/common'
import type { Cluster } from '../../src/index.js'
import type { RaftmeshModuleOptions } from '../../src/addons/nestjs/index.js'

export const member = async (): Promise<RaftmeshModuleOptions> => ({ namespace: '/raft/shop', node: { dataDir: await temporaryDirectory() } })

/** Returns a class with one decorated method. */
export function provider (decorator: MethodDecorator, handler: (argument: never) => unknown = () => {}): Type {
  class Jobs { handle (argument: never): unknown { return handler(argument) } }
  decorator(Jobs.prototype, 'handle', { value: Jobs.prototype.handle })
  return Jobs
}

export async function start (options: RaftmeshModuleOptions, providers: Provider[] = [], more: DynamicModule[] = []): Promise<INestApplicationContext> {
  const module = { module: class AppModule {}, imports: [RaftmeshModule.forRoot(options), ...more], providers }
  const app = await NestFactory.createApplicationContext(module, { logger: false, abortOnError: false })
  onTestFinished(async () => { await app.close() })
  return app
}

export const handleOf = (app: INestApplicationContext): Cluster => app.get(RAFTMESH_HANDLE)
export const healthOf = async (app: INestApplicationContext): Promise<object> =>
  (await app.get(RaftmeshHealthIndicator).isHealthy('raft', { timeout: '10s' })).raft
