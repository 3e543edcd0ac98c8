import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serviceCapabilities } from '@libp2p/interface'
import { createLibp2p } from 'libp2p'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { InvalidArgumentError } from '../../../src/errors.js'
import { LIBP2P_LOWEST, withLibp2pCheck, withModuleChecks } from '../../../src/mesh/libp2p/major-version.js'
import type { Registrar } from '@libp2p/interface-internal'
import type { Libp2pOptions } from 'libp2p'

let project: string

beforeEach(async () => {
  project = await mkdtemp(join(tmpdir(), 'raftmesh-major-'))
  vi.spyOn(process, 'cwd').mockReturnValue(join(project, 'src'))
})
afterEach(async () => {
  vi.restoreAllMocks()
  await rm(project, { recursive: true })
})

/** Writes a package that is made for this major version of libp2p, and has the class of `instance`. */
async function install (name: string, version: string, major: number, instance: object): Promise<void> {
  const folder = join(project, 'node_modules', name)
  await mkdir(join(folder, 'dist/src/inner'), { recursive: true })
  await writeFile(join(folder, 'package.json'), JSON.stringify({ version, dependencies: { '@libp2p/interface': `^${major}.1.0` } }))
  await writeFile(join(folder, 'dist/src/inner/class.js'), `export ${String(instance.constructor)}`)
}

it('expects the range that the package depends on', async () => {
  const { dependencies } = JSON.parse(await readFile(new URL('../../../package.json', import.meta.url), 'utf8')) as { dependencies: Record<string, string> }
  expect(dependencies['libp2p']).toBe(`^${LIBP2P_LOWEST}`)
})

describe('the check of a node', () => {
  class ConnectionManager { openStream (): void {} }
  const used: unknown[] = []
  const registrar = { use: (middleware: unknown) => used.push(middleware), unuse: () => used.pop(), getMiddleware: () => used }
  const components = { registrar, connectionManager: new ConnectionManager() }
  const makeService = withLibp2pCheck(() => 'service')

  it('accepts the installed libp2p, and leaves no middleware in it', async () => {
    const middleware = withLibp2pCheck((real: { registrar: Registrar, connectionManager: object }) => real.registrar.getMiddleware('/chat'))
    expect((await createLibp2p({ start: false, services: { middleware } })).services.middleware).toEqual([])
  })

  it('accepts a later libp2p 3', async () => {
    await install('libp2p', '3.9.0', 3, components.connectionManager)
    expect(makeService(components)).toBe('service')
  })

  it('refuses a later major version, although it has the same methods', async () => {
    await install('libp2p', '4.0.1', 4, components.connectionManager)
    expect(() => makeService(components)).toThrow(InvalidArgumentError)
    expect(() => makeService(components)).toThrow('Cannot add raft() to a node of libp2p 4.0.1: raftmesh needs libp2p 3.5.2 or a later version of 3')
  })

  it.each([
    ['2', {}], ['3.3, which never calls a middleware for all protocols', { ...registrar, getMiddleware: () => [] }]
  ])('refuses libp2p %s, also without its files', (_, older) => {
    expect(() => makeService({ ...components, registrar: older })).toThrow(/a node of a libp2p before 3\.5\.2: .* Install libp2p@\^3\.5\.2/)
  })

  it('accepts libp2p 3 in a project that also has another major version', async () => {
    await install('libp2p', '2.10.0', 2, new class Older {}())
    expect(makeService(components)).toBe('service')
  })
})

describe('the check of modules', () => {
  class Module { readonly [Symbol.toStringTag] = '@example/module' }
  const module = new Module()
  const factory = (): never => module as never
  const places: Array<[string, Libp2pOptions, (options: Libp2pOptions) => ((components: never) => unknown) | undefined]> = [
    ['transports', { transports: [factory] }, options => options.transports?.[0]],
    ['connectionEncrypters', { connectionEncrypters: [factory] }, options => options.connectionEncrypters?.[0]],
    ['streamMuxers', { streamMuxers: [factory] }, options => options.streamMuxers?.[0]],
    ['connectionProtector', { connectionProtector: factory }, options => options.connectionProtector],
    ['services.dht', { services: { dht: factory } }, options => options.services?.['dht']]
  ]
  const service = (name: string, instance: object): unknown => withModuleChecks({ services: { [name]: () => instance } }).services?.[name]({} as never)

  it.each(places)('accepts only a module for libp2p 3 in %s', async (option, options, factoryOf) => {
    const make = (): unknown => factoryOf(withModuleChecks(options))?.({} as never)
    await install('@example/module', '11.0.0', 3, module)
    expect(make()).toBe(module)
    for (const major of [2, 4]) {
      await install('@example/module', '10.1.0', major, module)
      expect(make).toThrow(`Cannot use @example/module 10.1.0 in the option libp2p.${option}: it is made for libp2p ${major}, and raftmesh needs libp2p 3`)
    }
  })

  it('knows identify, which has no tag', async () => {
    const identify = new class Identify { readonly [serviceCapabilities] = ['@libp2p/identify-push'] }()
    await install('@libp2p/identify', '3.0.0', 2, identify)
    expect(() => service('identifyPush', identify)).toThrow('Cannot use @libp2p/identify 3.0.0')
  })

  it('leaves a service alone that raftmesh does not use', async () => {
    await install('@example/module', '10.1.0', 2, module)
    expect(service('keychain', module)).toBe(module)
  })

  it('accepts a module whose package cannot be read', async () => {
    await install('@example/module', '10.1.0', 2, module)
    await writeFile(join(project, 'node_modules/@example/module/package.json'), '{')
    expect(service('dht', module)).toBe(module)
  })

  it('adds no option, because it would replace a default of createNode', () => {
    expect(withModuleChecks({ start: false })).toStrictEqual({ start: false })
  })
})
