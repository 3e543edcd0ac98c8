import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createNode } from 'raftmesh'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { decidePart, isCandidate, ownName } from '../../../examples/control-plane/bootstrap.js'
import { Certificates } from '../../../examples/control-plane/certificates.js'
import { Node } from '../../../examples/control-plane/node.js'
import { Tenants } from '../../../examples/control-plane/tenants.js'
import type { TlsSettings } from '../../../examples/control-plane/certificates.js'
import type { NodeOptions } from '../../../examples/control-plane/node.js'

const PATIENCE = { timeout: 60_000, interval: 50 }
const ACME = { type: 'tenant.put', payload: { slug: 'acme', name: 'Acme Inc.' } } as const

const fixture = (name: string): string => fileURLToPath(new URL(`../../../test/fixtures/certificates/${name}`, import.meta.url))
const tls = (certificate = 'node.crt', key = 'node.key', ca = 'ca.crt'): TlsSettings => {
  return { raftTlsEnable: true, raftTlsCertFile: fixture(certificate), raftTlsKeyFile: fixture(key), raftTlsCaFile: fixture(ca) }
}

describe('nodes in one process', () => {
  let directory: string
  let port: number
  let running: Node[]
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-control-plane-'))
    port = await findFreePorts()
    running = []
  })
  afterEach(async () => {
    await Promise.all(running.map(async node => { await node.close() }))
    await rm(directory, { recursive: true })
  })

  const addressOf = (number: number): string => `127.0.0.1:${port + number}`
  const peersOf = (...numbers: number[]): NodeOptions['peers'] => Object.fromEntries(numbers.map(number => [`node-${number}`, addressOf(number)]))
  async function start (number: number, options: Partial<NodeOptions>): Promise<Node> {
    const own = { nodeId: `node-${number}`, raftAddr: addressOf(number), raftDir: join(directory, String(number)) }
    const node = await Node.start({ ...own, fsm: new Tenants(), peers: {}, ...options })
    running.push(node)
    return node
  }
  const voters = async (node: Node): Promise<string[]> => (await node.getConfiguration()).filter(({ voter }) => voter).map(({ id }) => id).sort()

  it('form with two of three peers, and later accept the third and a fourth, but only with a certificate of the CA', async () => {
    const options = { peers: peersOf(1, 2, 3), ...tls() }
    const first = await start(1, options)
    const applied = first.apply(ACME)
    expect(first.cluster.clusterId).toBeUndefined()
    await start(2, options)
    await applied
    expect(await voters(first)).toEqual(['node-1', 'node-2'])

    // These have the right name and address.
    for (const wrong of [tls('stranger.crt', 'stranger.key', 'other-ca.crt'), {}]) {
      const stranger = await start(3, { disableBootstrap: true, raftDir: join(directory, 'stranger'), ...wrong })
      await expect(first.addVoter('node-3')).rejects.toThrow(/Cannot reach node-3/)
      await stranger.close()
    }

    const fsm = new Tenants()
    await (await start(3, { ...options, ...tls('chained.crt'), fsm })).barrier()
    expect(fsm.list()).toEqual([ACME.payload])
    await vi.waitFor(async () => { expect(await voters(first)).toHaveLength(3) }, PATIENCE)

    await start(4, { disableBootstrap: true, ...tls() })
    await first.addVoter('node-4', addressOf(4))
    expect(await voters(first)).toEqual(['node-1', 'node-2', 'node-3', 'node-4'])
  })

  it('let a preferred node found the cluster, and know the name of a node that is down after a restart', async () => {
    const peers = peersOf(1, 2, 3)
    const preferred = await start(3, { peers, bootstrapPreferred: true })
    const [lowest, second] = await Promise.all([start(1, { peers }), start(2, { peers })])
    await lowest.apply(ACME)
    expect(preferred.isLeader()).toBe(true)
    await vi.waitFor(async () => { expect(await voters(lowest)).toEqual(['node-1', 'node-2', 'node-3']) }, PATIENCE)
    await lowest.close()
    await second.close()
    const restarted = await start(1, { peers })
    await restarted.cluster.waitForLeader()
    await restarted.removeServer('node-2', { force: true })
    expect(await voters(restarted)).toEqual(['node-1', 'node-3'])
  })

  it('accept peer ids in place of names', async () => {
    const peers: Record<string, string> = {}
    for (const number of [1, 2]) {
      await using node = await createNode({ dataDir: join(directory, String(number)) })
      peers[node.peerId.toString()] = addressOf(number)
    }
    const [first] = await Promise.all([1, 2].map(async number => await start(number, { nodeId: undefined, peers })))
    await first.apply(ACME)
    await vi.waitFor(async () => { expect(await voters(first)).toEqual(Object.keys(peers).sort()) }, PATIENCE)
  })

  it('found a cluster of one if they are their only peer', async () => {
    const node = await start(1, { peers: peersOf(1), ...tls() })
    expect(await node.applyBytes(Buffer.from(JSON.stringify(ACME)))).toBeGreaterThan(1)
    expect([node.nodeId(), node.leaderId(), node.isLeader()]).toEqual(['node-1', 'node-1', true])
  })
})

describe('certificates', () => {
  it('are accepted only from the CA, and for the peer ids that their key has signed', async () => {
    const [own, stranger] = await Promise.all([tls(), tls('stranger.crt', 'stranger.key', 'other-ca.crt')].map(Certificates.load))
    const proof = own.prove('a', 'b')
    own.check(proof, 'a', 'b')
    expect(() => { own.check(proof, 'c', 'b') }).toThrow(/not proved/)
    expect(() => { own.check(proof, 'a', 'c') }).toThrow(/not proved/)
    expect(() => { own.check({ ...stranger.prove('a', 'b'), chain: proof.chain }, 'a', 'b') }).toThrow(/not proved/)
    expect(() => { own.check(stranger.prove('a', 'b'), 'a', 'b') }).toThrow(/not issued by/)
  })

  it.each([
    [tls('expired.crt'), /valid only from/],
    [tls('by-leaf.crt'), /not issued by/],
    [tls('node.crt', 'stranger.key'), /is not the key of/],
    [tls('node.key'), /has no certificate/],
    [tls('missing.crt'), /Cannot read the certificate file/],
    [{ ...tls(), raftTlsCaFile: undefined }, /without a CA file/]
  ])('are refused at the start if their files are wrong (%#)', async (settings, message) => {
    await expect(Certificates.load(settings)).rejects.toThrow(message)
  })
})

describe('the bootstrap modes', () => {
  const settings = { raftAddr: '10.0.0.2:7000', peers: { b: '10.0.0.2:7000', a: '10.0.0.1:7000' } }

  it('choose who founds the cluster', () => {
    expect([isCandidate(['a'], settings), isCandidate(['b'], settings)]).toEqual([true, false])
    expect(isCandidate(['b'], { ...settings, peers: {} })).toBe(true)
    expect(isCandidate(['b'], { ...settings, bootstrapPreferred: true })).toBe(true)
    expect(isCandidate(['a'], { ...settings, disableBootstrap: true })).toBe(false)
    expect([decidePart(true, ['candidate']), decidePart(false, ['candidate']), decidePart(true, ['founder'])]).toEqual(['founder', 'joiner', 'joiner'])
  })

  it('find the name of a node by its address', () => {
    expect(ownName(settings)).toBe('b')
    expect(() => ownName({ ...settings, raftAddr: '0.0.0.0:7000' })).toThrow(/NODE_ID/)
    expect(() => ownName({ ...settings, nodeId: 'a b' })).toThrow(/is not an id/)
  })
})
