/**
 * Refuses a libp2p node outside the supported range, and a module for another major version. They would fail at the first connection, with
 * an error that does not name the cause, or let raftmesh close connections that the program uses.
 */
import { serviceCapabilities } from '@libp2p/interface'
import { InvalidArgumentError } from '../../errors.js'
import { findOtherMajor } from './installed-packages.js'
import { hasFields } from './known-object.js'
import type { Registrar } from '@libp2p/interface-internal'
import type { Libp2pOptions } from 'libp2p'

/** The major version of libp2p, and of `@libp2p/interface`, that raftmesh works with. */
const LIBP2P_MAJOR = 3
/** The lowest supported version of libp2p. */
export const LIBP2P_LOWEST = '3.5.2'

/** The services that `createNode` sets up, and that a program may replace. Its other services do not concern raftmesh. */
const NEEDED_SERVICES = ['identify', 'identifyPush', 'ping', 'dht']

type Factory = (components: never) => unknown

/** Returns a factory of a service that first checks the libp2p node. It throws InvalidArgumentError for an unsupported version. */
export function withLibp2pCheck<Components extends { readonly registrar: object, readonly connectionManager: object }, Service> (
  makeService: (components: Components) => Service
): (components: Components) => Service {
  return components => {
    const { registrar, connectionManager } = components
    // Not `nodeInfo.version`, which programs replace with their own version.
    const version = findOtherMajor('libp2p', connectionManager, LIBP2P_MAJOR)?.version
    if (version === undefined && hasGlobalMiddleware(registrar)) return makeService(components)
    throw new InvalidArgumentError(
      `Cannot add raft() to a node of ${version === undefined ? `a libp2p before ${LIBP2P_LOWEST}` : `libp2p ${version}`}: ` +
      `raftmesh needs libp2p ${LIBP2P_LOWEST} or a later version of ${LIBP2P_MAJOR}. Install libp2p@^${LIBP2P_LOWEST} and modules for ` +
      'that version, or use createNode, which has its own libp2p'
    )
  }
}

/** raftmesh sees the program's streams through a middleware for all protocols. libp2p 3.3 accepts one, but never calls it. */
function hasGlobalMiddleware (given: object): boolean {
  if (!hasFields(given, { use: 'function' })) return false
  const registrar = given as object as Registrar
  const middleware = (): void => {}
  registrar.use(middleware)
  const isUsed = registrar.getMiddleware('').includes(middleware)
  registrar.unuse(middleware)
  return isUsed
}

/** Returns the options with factories that throw InvalidArgumentError for a module of another major version. */
export function withModuleChecks (options: Libp2pOptions): Libp2pOptions {
  const checked = { ...options }
  for (const list of ['transports', 'connectionEncrypters', 'streamMuxers'] as const) {
    const factories: readonly Factory[] | undefined = options[list]
    if (Array.isArray(factories)) Object.assign(checked, { [list]: factories.map((factory: Factory) => checking(factory, list)) })
  }
  const { connectionProtector: protector } = options
  if (typeof protector === 'function') checked.connectionProtector = checking(protector, 'connectionProtector')
  for (const [name, factory] of Object.entries(options.services ?? {})) {
    if (NEEDED_SERVICES.includes(name)) checked.services = { ...checked.services, [name]: checking(factory, `services.${name}`) }
  }
  return checked
}

function checking<Components, Module> (factory: (components: Components) => Module, option: string): (components: Components) => Module {
  return components => {
    const module = factory(components)
    const name = packageName(module)
    const other = name === undefined ? undefined : findOtherMajor(name, module as object, LIBP2P_MAJOR)
    if (other === undefined) return module
    throw new InvalidArgumentError(
      `Cannot use ${name} ${other.version} in the option libp2p.${option}: it is made for libp2p ${other.major}, and raftmesh needs ` +
      `libp2p ${LIBP2P_MAJOR}. Install a version of ${name} that depends on @libp2p/interface ${LIBP2P_MAJOR}, or leave the option out`
    )
  }
}

/** A module's tag is the name of its package. The two services of identify have no tag. */
function packageName (module: unknown): string | undefined {
  const { [Symbol.toStringTag]: tag, [serviceCapabilities]: capabilities } = Object(module) as Record<symbol, unknown>
  if (typeof tag === 'string') return tag
  return Array.isArray(capabilities) && String(capabilities[0]).startsWith('@libp2p/identify') ? '@libp2p/identify' : undefined
}
