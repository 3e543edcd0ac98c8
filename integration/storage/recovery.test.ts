import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { createReadStream, createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { createNode, EncryptionKeyError, generateEncryptionKey, KeyRing } from '../../src/index.js'
import { recoveryWarning } from '../../src/cli/commands/offline.js'
import { BackupError, ConflictError } from '../../src/errors.js'
import { inspectNode } from '../../src/recovery/offline/inspect.js'
import { readPeerId } from '../../src/recovery/offline/node-identity.js'
import { recoverGroup } from '../../src/recovery/offline/recover.js'
import { withSetAside } from '../../src/recovery/offline/with-set-aside.js'
import { restoreGroup } from '../../src/recovery/offline/restore.js'
import { bytes, openLevel } from '../../test/storage/support.js'
import { keyOption } from '../../src/api/protections.js'
import type { Recovered, RecoveryFacts } from '../../src/recovery/offline/recover.js'
import type { Cluster, Command, CreateNodeOptions, JoinOptions, RaftNode, Row, StateMachine } from '../../src/index.js'

const NS = '/raft/orders'
const alone: JoinOptions = { preset: 'local', bootstrap: { mode: 'force' } }
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })
const utf8 = (bytes: Uint8Array | undefined): string | undefined => bytes === undefined ? undefined : new TextDecoder().decode(bytes)

let directory: string
const nodes = new Set<RaftNode>()
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-recovery-')) })
afterEach(async () => {
  await Promise.all([...nodes].map(async node => { await node.stop() }))
  nodes.clear()
  await rm(directory, { recursive: true, force: true })
})

async function start (name: string, listen = 0, known: readonly RaftNode[] = [], more: CreateNodeOptions = {}): Promise<RaftNode> {
  const node = await createNode({ dataDir: join(directory, name), listen: [`/ip4/127.0.0.1/tcp/${listen}`], bootstrap: known.flatMap(other => other.addresses()), ...more })
  nodes.add(node)
  return node
}

async function stop (node: RaftNode): Promise<void> {
  nodes.delete(node)
  await node.stop()
}

async function rowsOf (cluster: Cluster): Promise<Row[]> {
  const rows: Row[] = []
  for await (const row of cluster.rows(soon())) rows.push(row)
  return rows
}

/** Resolves when `holds` returns true. Calls it now and after each event of the cluster. */
async function until (cluster: Cluster, holds: () => boolean): Promise<void> {
  if (holds()) return
  await new Promise<void>((resolve, reject) => {
    const look = (): void => { if (holds()) resolve() }
    for (const kind of ['state', 'leader', 'members', 'formation'] as const) cluster.addEventListener(kind, look)
    soon().signal.addEventListener('abort', () => { reject(new Error(`not so after a minute: ${holds.toString()}; state ${cluster.state()}`)) })
  })
}

describe('a backup', () => {
  it('taken under load and restored elsewhere equals the source as of its revision', async () => {
    const node = await start('source')
    const cluster = await node.join(NS, { ...alone, admission: () => true })
    await cluster.waitForLeader(soon())
    await cluster.batch(Array.from({ length: 2_000 }, (_, i) => ({ type: 'set', key: `row/${i}`, value: 'x'.repeat(i % 700) })))
    const queue = cluster.queue('jobs')
    await queue.push('first')
    await cluster.setRole('*', 'read')

    const writing = new AbortController()
    const writer = (async () => { for (let i = 0; !writing.signal.aborted; i++) await cluster.set(`row/${i % 2_000}`, `new ${i}`) })()
    const file = join(directory, 'orders.backup')
    await pipeline(cluster.backup(soon()), createWriteStream(file))
    writing.abort()
    await writer
    const { revision } = JSON.parse((await readFile(file, 'utf8')).split('\n', 1)[0] as string) as { revision: number }
    // The source's own history tells what it was like at that revision.
    const expected = new Map((await rowsOf(cluster)).map(row => [utf8(row.key), utf8(row.value)]))
    await using watch = await cluster.watch({ revision: 1, ...soon() })
    const last = await cluster.barrier(soon()).then(async () => (await cluster.scan({ limit: 1 })).revision)
    const past = new Map<string | undefined, string | undefined>()
    while (watch.revision <= last) {
      for (const event of await watch.nextBatch()) if (event.revision <= revision) past.set(utf8(event.key), utf8(event.row?.value))
    }
    expect(expected.size).toBeGreaterThan(1_999)

    const { clusterId } = await restoreGroup(createReadStream(file), { dataDir: join(directory, 'copy'), namespace: '/raft/copy' })
    const copy = await (await start('copy')).join('/raft/copy', alone)
    await copy.waitForLeader(soon())
    expect(copy.clusterId).toBe(clusterId)
    const restored = new Map((await rowsOf(copy)).map(row => [utf8(row.key), utf8(row.value)]))
    expect(restored).toEqual(past)
    expect(utf8((await copy.queue('jobs').pop())[0]?.value)).toBe('first')
    expect((await copy.policy()).roles).toMatchObject([{ peer: '*', role: 'read' }])
    expect((await copy.set('later', 'x')).revision).toBeGreaterThan(revision + 1_000_000)
    await copy.set('row/0', 'x')
    expect((await copy.read('row/0')).row?.version).toBeGreaterThan(1_000_000)
    // Others can join it.
    const second = await (await start('second', 0, [...nodes].slice(1))).join('/raft/copy', { preset: 'local', bootstrap: { mode: 'join' } })
    await until(second, () => second.members().length === 2)
    expect(utf8(await second.get('later', soon()))).toBe('x')
  })

  it('is sealed with the key, and refused if it is damaged, truncated or foreign', async () => {
    const encryptionKey = generateEncryptionKey()
    const node = await start('source')
    const cluster = await node.join(NS, { ...alone, encryptionKey })
    await cluster.waitForLeader(soon())
    await cluster.set('secret', 'treasure under the tree')
    const file = join(directory, 'sealed')
    await pipeline(cluster.backup(soon()), createWriteStream(file))
    const bytes = await readFile(file)
    expect(bytes.includes(encryptionKey)).toBe(false)

    const keys = new KeyRing(encryptionKey)
    const restore = async (content: Uint8Array, ring?: KeyRing): Promise<unknown> => {
      await writeFile(join(directory, 'bad'), content)
      return await restoreGroup(createReadStream(join(directory, 'bad')), { dataDir: join(directory, 'target'), namespace: NS, ...keyOption(ring) })
    }
    await expect(restore(bytes)).rejects.toThrow(EncryptionKeyError)
    await expect(restore(bytes, new KeyRing(generateEncryptionKey()))).rejects.toThrow(/is sealed with key/)
    await expect(restore(bytes.subarray(0, bytes.length - 7), keys)).rejects.toThrow(/ends early/)
    const changed = Uint8Array.from(bytes)
    changed[bytes.length - 20] = (changed[bytes.length - 20] as number) ^ 1
    await expect(restore(changed, keys)).rejects.toThrow(/damaged/)
    await expect(restore(Buffer.from('{"some":"json"}\n'), keys)).rejects.toThrow(BackupError)
    await expect(restore(Buffer.from('PK\u0003\u0004'), keys)).rejects.toThrow(/not a backup/)
    await expect(restore(Buffer.from(bytes.toString('latin1').replace('"version":3', '"version":9'), 'latin1'), keys)).rejects.toThrow(/format 9/)
    // None of them left anything behind that a restore would trip over.
    await restore(bytes, keys)
    await expect(restore(bytes, keys)).rejects.toThrow(ConflictError)
    const copy = await (await start('target')).join(NS, { ...alone, encryptionKey })
    expect(utf8(await copy.get('secret', soon()))).toBe('treasure under the tree')
  })
})

interface Token { readonly term: number, readonly index: number }

/** Gives out the term and index of each command as a token. */
class Tokens implements StateMachine {
  count = 0

  apply (commands: readonly Command[]): Uint8Array[] {
    this.count += commands.length
    return commands.map(({ term, index }) => new TextEncoder().encode(JSON.stringify({ term, index })))
  }

  snapshot (): AsyncIterable<Uint8Array> {
    const state = Uint8Array.of(this.count)
    return (async function * () { yield state })()
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const [count = 0] of source) this.count = count }
}

describe('a state machine of the program', () => {
  it('is restored and recovered, and gets no token twice', async () => {
    const options: JoinOptions = { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } }
    const take = async (cluster: Cluster): Promise<Token> => JSON.parse(utf8((await cluster.apply(new Uint8Array(1), soon())).result) as string) as Token
    const first = await start('a')
    const second = await start('b', 0, [first])
    const [cluster] = await Promise.all([first, second].map(async node => await node.join(NS, { ...options, machine: new Tokens() }))) as [Cluster]
    await cluster.waitForLeader(soon())
    for (let i = 0; i < 3; i++) await take(cluster)
    const last = await take(cluster)
    const file = join(directory, 'tokens.backup')
    await pipeline(cluster.backup(soon()), createWriteStream(file))
    await Promise.all([first, second].map(stop))

    const goOn = async (name: string, namespace: string): Promise<Token> => {
      const machine = new Tokens()
      const next = await take(await (await start(name)).join(namespace, { ...alone, machine }))
      expect(machine.count).toBe(5)
      return next
    }
    await restoreGroup(createReadStream(file), { dataDir: join(directory, 'copy'), namespace: '/raft/copy' })
    expect((await goOn('copy', '/raft/copy')).index).toBeGreaterThan(last.index + 1_000_000)
    await recoverGroup({ dataDir: `${join(directory, 'a')}/.`, namespace: NS, confirm: async () => true })
    expect((await goOn('a', NS)).term).toBeGreaterThan(last.term + 1_000)
  })
})

describe('a group of which two of three nodes are destroyed', { timeout: 280_000 }, () => {
  it('is recovered from the third, and the two return later as members of the new one', async () => {
    const names = ['a', 'b', 'c']
    // The nodes return on the same ports.
    const port = await findFreePorts()
    const first = await start('a', port)
    const started = [first, ...await Promise.all(['b', 'c'].map(async (name, i) => await start(name, port + i + 1, [first])))]
    const options: JoinOptions = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 }, admission: () => true }
    const clusters = await Promise.all(started.map(async node => await node.join(NS, options)))
    await Promise.all(clusters.map(async cluster => { await cluster.ready({ timeout: 60_000 }) }))
    const [survivor] = clusters as [Cluster]
    await survivor.setRole('*', 'read')
    await survivor.set('before', 'kept')
    const { token } = await survivor.lock('job')
    const old = survivor.clusterId as string
    const dataDir = join(directory, 'a')
    const agree = async (): Promise<boolean> => true

    await stop(started[0] as RaftNode)
    await expect(recoverGroup({ dataDir, namespace: NS, confirm: agree })).rejects.toThrow(/is not lost: with this node, 3 of its 3 voters/)
    await stop(started[1] as RaftNode)
    await expect(recoverGroup({ dataDir, namespace: NS, confirm: agree })).rejects.toThrow(/2 of its 3 voters/)
    await stop(started[2] as RaftNode)
    expect(await inspectNode({ dataDir })).toMatchObject({ peer: first.peerId.toString(), groups: [{ namespace: NS, clusterId: old, voters: started.map(node => node.peerId.toString()).sort() }] })
    expect(await recoverGroup({ dataDir, namespace: NS, confirm: async () => false })).toBeUndefined()
    const recovered = await recoverGroup({ dataDir, namespace: NS, confirm: async ({ clusterId, reached }) => clusterId === old && reached.length === 0 })
    expect(recovered?.clusterId).not.toBe(old)
    expect(await readdir(recovered?.copy as string)).toContain('CURRENT')

    const again = await start('a', port)
    const successor = await again.join(NS, { preset: 'local' })
    await successor.waitForLeader(soon())
    expect(utf8(await successor.get('before', soon()))).toBe('kept')
    expect((await successor.policy()).roles).toMatchObject([{ peer: '*', role: 'read' }])
    expect((await successor.set('after', 'new')).revision).toBeGreaterThan(token + 1_000_000)
    expect((await successor.read('after')).row?.version).toBeGreaterThan(1_000_000)

    // They come back with their old disks, and could go on without the third.
    const returned = await Promise.all(names.slice(1).map(async (name, i) => await start(name, port + i + 1, [again])))
    const members = await Promise.all(returned.map(async node => await node.join(NS, { preset: 'local' })))
    for (const member of members) {
      await until(member, () => member.clusterId === recovered?.clusterId && member.members().length === 3)
      expect(utf8(await member.get('after', soon()))).toBe('new')
      expect(member.stats().setAside).toMatchObject([{ clusterId: old }])
    }
  })
})

describe('a group whose voters are all down while its learner is recovered', { timeout: 120_000 }, () => {
  it.each([3, 1])('gives way, although its %i voters have a leader again when they meet the new group', async count => {
    const options: JoinOptions = { preset: 'local', minVoters: 1, bootstrap: { mode: 'join' } }
    const names = ['a', 'b', 'c'].slice(0, count)
    const startVoters = async (more: JoinOptions): Promise<[RaftNode[], Cluster[]]> => {
      const first = await start('a')
      const all = [first, ...await Promise.all(names.slice(1).map(async name => await start(name, 0, [first])))]
      const clusters = await Promise.all(all.map(async node => await node.join(NS, { ...options, ...more })))
      await Promise.all(clusters.map(async cluster => await cluster.waitForLeader(soon())))
      return [all, clusters]
    }
    const [voters, [before]] = await startVoters({ bootstrap: { mode: 'expect', expect: count } })
    await before.set('balance', '100', soon())
    const learner = await start('learner', 0, voters)
    await (await learner.join(NS, { ...options, role: 'learner' })).ready(soon())
    const old = before.clusterId
    await Promise.all([...voters, learner].map(stop))

    const told: RecoveryFacts[] = []
    const recovered = await recoverGroup({ dataDir: join(directory, 'learner'), namespace: NS, confirm: async facts => told.push(facts) > 0 })
    const warningFor = (facts: Partial<RecoveryFacts>): string => recoveryWarning(NS, { ...told[0], ...facts }).join(' ')
    expect(warningFor({})).toMatch(/join the new group.*stays if it works right now out of reach, or has removed this node.*runs for a minute/)
    expect(warningFor({ decidesTogether: false })).toMatch(/stays if it has a leader.*because this node has no vote/)
    expect(warningFor({ role: 'none' })).toMatch(/no member. If the old group returns, it keeps its data/)
    // All nodes get new ports, so the two groups do not find each other.
    const founder = await start('learner')
    const successor = await founder.join(NS, options)
    await successor.set('balance', '0', soon())
    await successor.lock('payout', soon())
    const [returned, members] = await startVoters({})
    await members[0].set('late', 'acknowledged', soon())
    const lateLock = await members[0].lock('payout', { ttl: 3_600_000, ...soon() })
    expect(members[0].clusterId).toBe(old)

    await returned[0].libp2p.dial(founder.libp2p.getMultiaddrs())
    for (const member of members) {
      await until(member, () => member.clusterId === recovered?.clusterId && member.state() === 'follower')
      expect([await member.getText('balance', soon()), await member.tryLock('payout', soon())]).toEqual(['0', undefined])
    }
    if (!lateLock.signal.aborted) await once(lateLock.signal, 'abort', soon())
    expect(members.flatMap(member => member.stats().otherGroups ?? []).map(({ clusterId }) => clusterId)).not.toContain(recovered?.clusterId)
    await Promise.all(returned.map(stop))
    const late = await Promise.all(names.map(async name => await withSetAside(join(directory, name), NS, {}, async ({ kv }) => utf8((await kv?.row(bytes('late')))?.value))))
    expect(late).toContain('acknowledged')
  })
})

describe('a group that works', () => {
  const encryptionKey = generateEncryptionKey()
  const options: JoinOptions = { preset: 'local', minVoters: 1, encryptionKey }
  const recover = async (name: string, confirm = async () => true): Promise<unknown> => {
    return await recoverGroup({ dataDir: join(directory, name), namespace: NS, keys: new KeyRing(encryptionKey), confirm })
  }

  /** Starts a member, which founds the group if it knows no node. Resolves when it is ready. */
  async function member (name: string, listen: number, known: readonly RaftNode[]): Promise<[RaftNode, Cluster]> {
    const node = await start(name, listen, known)
    const cluster = await node.join(NS, { ...options, bootstrap: { mode: known.length === 0 ? 'force' : 'join' } })
    await cluster.ready(soon())
    return [node, cluster]
  }

  /** Leaves the disks of a, b and c. Resolves with the first of their ports. */
  async function threeStoppedVoters (): Promise<number> {
    const port = await findFreePorts()
    const [a, first] = await member('a', port, [])
    const others = [await member('b', port + 1, [a]), await member('c', port + 2, [a])]
    await until(first, () => first.members().filter(({ voter, addresses }) => voter && addresses.length > 0).length === 3)
    for (const node of [a, ...others.map(([node]) => node)]) await stop(node)
    return port
  }

  it('is not recovered while a voter runs at another address than its disk knows', async () => {
    const port = await threeStoppedVoters()
    await (await start('b', port + 2)).join(NS, options)
    await expect(recover('a')).rejects.toThrow(/is not lost: with this node, 2 of its 3 voters/)
  })

  it('is not recovered while a voter refuses the question, or after one has come back during the confirmation', async () => {
    const port = await threeStoppedVoters()

    const full = await start('b', port + 1, [], { limits: { connections: 1 } })
    const keys = new KeyRing(encryptionKey)
    await full.join(NS, { ...options, encryptionKey: keys })
    const visitor = await start('visitor')
    await visitor.libp2p.dial(full.libp2p.getMultiaddrs())
    await expect(recover('a')).rejects.toThrow(/may not be lost.*at its limit of connections/)
    await stop(full)

    const rotated = await start('b', port + 1)
    await rotated.join(NS, { ...options, encryptionKey: keys })
    const { id } = keys.current
    keys.use(keys.add(generateEncryptionKey()))
    keys.drop(id)
    await expect(recover('a')).rejects.toThrow(/may not be lost.*it has another encryption key/)
    await stop(rotated)

    const comeBack = async (): Promise<boolean> => Boolean(await (await start('c', port + 2)).join(NS, options))
    await expect(recover('a', comeBack)).rejects.toThrow(/is not lost: with this node, 2 of its 3 voters/)
  })

  it('is not recovered while its voters run behind a relay that needs the key', async () => {
    const closed = await findFreePorts()
    const relay = await start('relay', 0, [], { relay: { encryptionKey } })
    const hidden = await Promise.all(['a', 'b'].map(async name => await start(name, 0, [relay], { announce: [`/ip4/127.0.0.1/tcp/${closed}`] })))
    const [cluster] = await Promise.all(hidden.map(async node => await node.join(NS, { encryptionKey, bootstrap: { mode: 'expect', expect: 2 } })))
    await until(cluster, () => cluster.members().filter(({ voter, addresses }) => voter && addresses.join().includes('p2p-circuit')).length === 2)
    await stop(hidden[0])
    await expect(recover('a')).rejects.toThrow(/is not lost: with this node, 2 of its 2 voters/)
  })

  it('is not recovered while a later voter has the address of a member', async () => {
    const port = await findFreePorts()
    const [a] = await member('a', port, [])
    const [b] = await member('b', port + 1, [a])
    await stop(a)
    const [c] = await member('c', port + 2, [b])
    await stop(b)
    await stop(c)
    await member('c', port + 1, [])
    await expect(recover('a')).rejects.toThrow(/is not lost: it has other voters now, and 1 of these 1 respond/)
  })

  it('keeps its data if somebody recovers it from the disk of a retired node, even after a restart without a leader', async () => {
    const [retired] = await member('a', 0, [])
    const [b, production] = await member('b', 0, [retired])
    await stop(retired)
    const others = [await member('c', 0, [b]), await member('d', 0, [b])]
    await until(production, () => production.members().filter(({ voter }) => voter).length === 3)
    await production.set('stock', '96', soon())
    const { clusterId } = production
    const expectToStay = async (cluster: Cluster): Promise<void> => {
      const said: string[] = []
      cluster.addEventListener('formation', ({ detail }) => { said.push(detail.detail) })
      await until(cluster, () => cluster.clusterId !== clusterId || said.join().includes('both stay until you decide'))
      expect([cluster.clusterId, await cluster.getText('stock', { consistency: 'stale' })]).toEqual([clusterId, '96'])
    }

    // As after a deploy to other machines, the retired node does not reach the present voters.
    await stop(b)
    const mistake = await recover('a') as Recovered
    const recovered = await start('a', 0, others.map(([node]) => node))
    const insisting = { ...options, clusterId: mistake.clusterId }
    await Promise.all([...others.map(async ([, cluster]) => { await expectToStay(cluster) }), recovered.join(NS, insisting)])
    await others[0][1].barrier(soon())

    const [newcomer, joined] = await member('e', 0, [others[0][0]])
    expect([joined.clusterId, await joined.getText('stock', soon())]).toEqual([clusterId, '96'])

    for (const node of [recovered, newcomer, ...others.map(([node]) => node)]) await stop(node)
    const lonely = await start('c')
    await Promise.all([expectToStay(await lonely.join(NS, options)), start('a', 0, [lonely]).then(async node => await node.join(NS, options))])
  })
})

describe('an encrypted group that has a checkpoint and no snapshot', () => {
  it('can be recovered, and gives its keys to a new member', async () => {
    const encryptionKey = generateEncryptionKey()
    const node = await start('a')
    const three = [node, await start('b', 0, [node]), await start('c', 0, [node])]
    const options: JoinOptions = { encryptionKey, bootstrap: { mode: 'expect', expect: 3 }, snapshots: { interval: 10, threshold: 1, trailing: 0 } }
    const [cluster] = await Promise.all(three.map(async each => await each.join(NS, options)))
    await cluster.waitForLeader(soon())
    const { revision } = await cluster.set('key', 'value')
    await cluster.barrier(soon())
    await expect.poll(async () => {
      // A leader keeps the entries that a follower lacks, until its next checkpoint.
      await cluster.set('more', 'value')
      return cluster.stats().firstIndex
    }, { timeout: 60_000 }).toBeGreaterThan(3)
    await Promise.all(three.map(stop))
    await recoverGroup({ dataDir: join(directory, 'a'), namespace: NS, keys: new KeyRing(encryptionKey), confirm: async () => true })
    const survivor = await start('a')
    const recovered = await survivor.join(NS, { ...alone, encryptionKey })
    await recovered.waitForLeader(soon())
    // Only the built-in KV jumps ahead, so it was recognized.
    expect((await recovered.set('other', 'value')).revision).toBeGreaterThan(revision + 1_000)
    const joined = await (await start('new', 0, [survivor])).join(NS, { preset: 'local', encryptionKey })
    await expect.poll(() => joined.stats().snapshotsInstalled, { timeout: 60_000 }).toBe(1)
    expect(await joined.getText('key', { consistency: 'stale' })).toBe('value')
  })
})

describe('a data directory of an older version', () => {
  const FORMAT_KEY = bytes('n/format')

  async function directoryOf (format: string): Promise<string> {
    const node = await start('a')
    const two = [node, await start('b', 0, [node])]
    const [cluster] = await Promise.all(two.map(async each => await each.join(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } })))
    await cluster.barrier(soon())
    await Promise.all(two.map(stop))
    const dataDir = join(directory, 'a')
    await using level = await openLevel(dataDir)
    await level.put(FORMAT_KEY, bytes(format))
    return dataDir
  }

  async function formatOf (dataDir: string): Promise<string | undefined> {
    await using level = await openLevel(dataDir)
    return utf8(await level.get(FORMAT_KEY))
  }

  it('keeps format 3 until a recovery is confirmed, and in the copy of the recovery', async () => {
    const dataDir = await directoryOf('raftmesh 3')
    expect(await inspectNode({ dataDir })).toMatchObject({ peer: await readPeerId(dataDir), groups: [{ namespace: NS, kv: { leases: 0 } }] })
    await recoverGroup({ dataDir, namespace: NS, confirm: async () => false })
    expect(await formatOf(dataDir)).toBe('raftmesh 3')
    const recovered = await recoverGroup({ dataDir, namespace: NS, confirm: async () => true })
    expect([await formatOf(recovered?.copy as string), await formatOf(dataDir)]).toEqual(['raftmesh 3', 'raftmesh 7'])
  })

  it('is not inspected in format 2, which would need a conversion', async () => {
    const dataDir = await directoryOf('raftmesh 2')
    await expect(inspectNode({ dataDir })).rejects.toThrow(/has format 2.*start the node once/)
    expect(await formatOf(dataDir)).toBe('raftmesh 2')
  })
})
