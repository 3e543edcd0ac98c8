import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createNode, InvalidArgumentError } from '../../../src/index.js'
import type { CreateNodeOptions, RaftNode } from '../../../src/index.js'

const NAMESPACE = '/raft/unpatched'

async function start (options: CreateNodeOptions): Promise<RaftNode> {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-unpatched-'))
  const node = await createNode({ dataDir, ...options })
  onTestFinished(async () => {
    await node.stop()
    await rm(dataDir, { recursive: true })
  })
  return node
}

interface Internals {
  components: {
    connectionManager: object
    connectionGater: object
    upgrader: { getConnectionEncrypters: () => Map<string, object> }
  }
}
interface ConnectionInternals { maConn: object, muxer: { maConn: object, streams: object[] } }

/** Returns the patched methods of a node. A patch hides the method of a class behind a property of the object. */
function patchedMethods ({ libp2p }: RaftNode): string[] {
  const { connectionManager, connectionGater, upgrader } = (libp2p as unknown as Internals).components
  const connections = libp2p.getConnections() as unknown as ConnectionInternals[]
  const parts: Array<[name: string, objects: object[], methods: string[]]> = [
    ['manager', [connectionManager], ['getConnections']],
    ['encrypter', [...upgrader.getConnectionEncrypters().values()], ['secureInbound', 'secureOutbound']],
    ['socket', connections.map(({ maConn }) => maConn), ['send', 'sendData', 'onData']],
    ['noise', connections.map(({ muxer }) => muxer.maConn), ['send', 'encrypt', 'onData']],
    ['muxer', connections.map(({ muxer }) => muxer), ['sendFrame', '_newStream']],
    ['stream', connections.flatMap(({ muxer }) => muxer.streams), ['send', 'sendData', 'sendWindowUpdate', 'onData']]
  ]
  const methods = parts.flatMap(([name, objects, names]) => {
    return names.filter(method => objects.some(object => Object.hasOwn(object, method))).map(method => `${name}.${method}`)
  })
  return 'denyInboundUpgradedConnection' in connectionGater ? [...methods, 'gater'] : methods
}

describe('the switch for the patches of libp2p', () => {
  afterEach(() => { vi.unstubAllEnvs() })

  it('turns them off, in a group that also has a patched member', async () => {
    const first = await start({ patchLibp2p: false })
    const bootstrap = first.addresses()
    const nodes = [first, await start({ bootstrap, patchLibp2p: false }), await start({ bootstrap })]
    const clusters = await Promise.all(nodes.map(async node => {
      return await node.join(NAMESPACE, { preset: 'local', timeouts: { election: 1_000 }, bootstrap: { mode: 'expect', expect: 3 } })
    }))
    for (const [i, writer] of clusters.entries()) {
      // Larger than a message of noise and than the first window of yamux.
      const value = String(i).repeat(300_000)
      await writer.set('key', value)
      for (const reader of clusters) expect(await reader.getText('key') === value).toBe(true)
    }

    expect(nodes.map(patchedMethods)).toEqual([[], [], [
      'manager.getConnections', 'encrypter.secureInbound', 'encrypter.secureOutbound',
      'socket.send', 'socket.sendData', 'socket.onData', 'noise.send', 'noise.encrypt', 'noise.onData', 'muxer.sendFrame', 'muxer._newStream',
      'stream.send', 'stream.sendData', 'stream.sendWindowUpdate', 'stream.onData', 'gater'
    ]])
  })

  it('still limits the connections', async () => {
    const { libp2p } = await start({ patchLibp2p: false, limits: { connections: 77 } })
    expect((libp2p as unknown as Internals).components.connectionManager).toHaveProperty('maxConnections', 77)
  })

  it('takes its default from the environment', async () => {
    vi.stubEnv('RAFTMESH_PATCH_LIBP2P', 'off')
    expect(patchedMethods(await start({}))).toEqual([])
    expect(patchedMethods(await start({ patchLibp2p: true }))).toContain('encrypter.secureInbound')
  })

  it('refuses a value that is neither on nor off', async () => {
    await expect(createNode({ patchLibp2p: 'no' as never })).rejects.toThrow(InvalidArgumentError)
    vi.stubEnv('RAFTMESH_PATCH_LIBP2P', 'maybe')
    await expect(createNode()).rejects.toThrow(/^RAFTMESH_PATCH_LIBP2P must be .*, got "maybe"$/)
  })
})
