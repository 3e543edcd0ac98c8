import { cp, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createNode, openNodeStore, StoreCorruptError } from '../../src/index.js'
import { byteString, prefixRange, utf8Bytes } from '../../src/base/bytes.js'
import type { Cluster, Command, JoinOptions, RaftNode, StateMachine } from '../../src/index.js'
import type { OrderedStore } from '../../src/storage/index.js'

const NS = '/raft/damage'
const OPTIONS = { preset: 'local', timeouts: { election: 1_000, request: 30_000 }, bootstrap: { mode: 'expect', expect: 3 } } as const
const PATIENCE = { timeout: 60_000, interval: 20 }

interface Member { readonly name: string, readonly node: RaftNode, readonly cluster: Cluster }

let directory: string
let warnings: string[]
const running = new Map<string, RaftNode>()

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-damage-'))
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation(warning => { warnings.push(String(warning)) })
})

afterEach(async () => {
  await Promise.all([...running.keys()].map(stop))
  await rm(directory, { recursive: true })
  vi.restoreAllMocks()
})

async function start (name: string, options: JoinOptions = {}): Promise<Member> {
  const node = await createNode({ dataDir: join(directory, name), bootstrap: [...running.values()].flatMap(other => other.addresses()) })
  running.set(name, node)
  return { name, node, cluster: await node.join(NS, { ...OPTIONS, ...options }) }
}

async function stop (name: string): Promise<void> {
  await running.get(name)?.stop()
  running.delete(name)
}

/** Forms a group of three. Returns the leader first. */
async function form (options: (name: string) => JoinOptions = () => ({})): Promise<Member[]> {
  const members: Member[] = []
  for (const name of ['a', 'b', 'c']) members.push(await start(name, options(name)))
  await Promise.all(members.map(async ({ cluster }) => await cluster.barrier()))
  return members.sort((a, b) => Number(b.cluster.isLeader()) - Number(a.cluster.isLeader()))
}

async function fill (members: readonly Member[]): Promise<void> {
  await members[0].cluster.batch(Array.from({ length: 20 }, (_, i) => ({ type: 'set', key: `key-${i}`, value: `value-${i}` })))
  await Promise.all(members.map(async ({ cluster }) => await cluster.barrier()))
}

async function storedRow (store: OrderedStore, key: string): Promise<[Uint8Array, Uint8Array]> {
  for await (const page of store.range(prefixRange(utf8Bytes('g')))) {
    const found = page.findLast(([at]) => byteString(at).endsWith(`k${key}`))
    if (found !== undefined) return found
  }
  throw new Error(`${key} is not stored`)
}

async function loseRow (store: OrderedStore): Promise<void> {
  await store.batch([{ type: 'del', key: (await storedRow(store, 'key-7'))[0] }], { sync: true })
}

async function changeValue (store: OrderedStore): Promise<void> {
  const [key, value] = await storedRow(store, 'key-7')
  await store.batch([{ type: 'put', key, value: value.with(-1, 0) }], { sync: true })
}

async function damageStopped (name: string, damage = loseRow): Promise<void> {
  await stop(name)
  await using node = await openNodeStore(join(directory, name))
  await damage(node.store)
}

/** Joins again, so that the rows are in the store and in no cache, and then damages them. */
async function damageRunning ({ name, node, cluster }: Member, damage: typeof loseRow, options: JoinOptions = {}): Promise<Member> {
  await cluster.close()
  const again = await node.join(NS, { ...OPTIONS, ...options })
  await again.barrier()
  await damage((node.raft as unknown as { running: { store: { store: OrderedStore } } }).running.store.store)
  return { name, node, cluster: again }
}

async function expectRepaired ({ cluster }: Member): Promise<void> {
  await vi.waitFor(() => { expect(cluster.stats().repairs).toBe(1) }, PATIENCE)
  await vi.waitFor(() => { expect(cluster.members().filter(({ self }) => self)).toHaveLength(1) }, PATIENCE)
  await cluster.barrier()
  expect(cluster.stats().damage).toBeUndefined()
  expect(cluster.stats().setAside?.[0]).toMatchObject({ reason: 'its data was damaged' })
  const { ok, members } = await cluster.verify()
  expect(members.map(({ result }) => result)).toEqual(['equal', 'equal', 'equal'])
  expect(ok).toBe(true)
}

describe('damaged rows', () => {
  it('are found at the start, give no wrong answer, and are repaired from the others', async () => {
    const members = await form()
    await fill(members)
    await damageStopped(members[1].name)
    const damaged = await start(members[1].name)
    expect(await damaged.cluster.getText('key-7', { consistency: 'stale' })).toBe('value-7')
    expect(warnings).toEqual([expect.stringMatching(/is damaged: it has 19 rows, and should have 20/)])
    await expectRepaired(damaged)
    await damaged.cluster.ready()
    expect(damaged.cluster.members().filter(({ voter }) => voter)).toHaveLength(3)
  })

  it('make a leader step down when a read finds them, and another member answers that read', async () => {
    const members = await form()
    await fill(members)
    const leader = await damageRunning(members[0], changeValue)
    await leader.cluster.transferLeadership(leader.node.peerId)
    await vi.waitFor(() => { expect(leader.cluster.isLeader()).toBe(true) }, PATIENCE)
    expect(await leader.cluster.getText('key-7')).toBe('value-7')
    expect(leader.cluster.isLeader()).toBe(false)
    await expectRepaired(leader)
  })

  it('never get into a backup', async () => {
    const members = await form()
    await fill(members)
    const damaged = await damageRunning(members[1], loseRow)
    await expect(damaged.cluster.backup()[Symbol.asyncIterator]().next()).rejects.toThrow(/is damaged: it has 19 rows/)
    await expectRepaired(damaged)
  })

  it('stay where they are while the others have no majority, also across a restart', async () => {
    const members = await form()
    await fill(members)
    await stop(members[2].name)
    await damageStopped(members[1].name)
    for (let i = 0; i < 2; i++) {
      await stop(members[1].name)
      const { cluster } = await start(members[1].name)
      await vi.waitFor(() => { expect(cluster.stats().damage).toMatch(/raftmesh recover/) }, PATIENCE)
      expect(cluster.stats()).toMatchObject({ state: 'joining', setAside: [] })
      await expect(cluster.ready({ timeout: 1 })).rejects.toThrow(/is not ready .* is damaged/)
    }
    await start(members[2].name)
    await expectRepaired({ ...members[1], cluster: running.get(members[1].name)?.raft.joined(NS) as Cluster })
  })

  it('are not repaired if that is turned off, or more than twice a day', async () => {
    const members = await form()
    await fill(members)
    const { name } = members[1]
    await damageStopped(name)
    await expect(start(name, { repair: false })).rejects.toThrow(/is damaged: .* Repair is turned off/)
    await stop(name)
    for (let i = 0; i < 2; i++) {
      await expectRepaired(await start(name))
      await damageStopped(name)
    }
    await expect(start(name)).rejects.toThrow(/repaired 2 times within a day/)
  })

  it('stop the only voter, which keeps its data and goes on once that is whole again', async () => {
    const alone = { bootstrap: { mode: 'force' } } as const
    const member = await start('a', alone)
    await fill([member])
    let row!: [Uint8Array, Uint8Array]
    const { cluster } = await damageRunning(member, async store => {
      row = await storedRow(store, 'key-7')
      await changeValue(store)
    }, alone)
    await expect(cluster.get('key-7')).rejects.toThrow(/only voter.*raftmesh restore/)
    expect(cluster.state()).toBe('failed')
    await stop('a')
    await expect(start('a', alone)).rejects.toThrow(StoreCorruptError)
    await damageStopped('a', async store => { await store.batch([{ type: 'put', key: row[0], value: row[1] }], { sync: true }) })
    expect(await (await start('a', alone)).cluster.getText('key-7')).toBe('value-7')
  })
})

it('a member that starts from an older copy of its directory is repaired', async () => {
  const members = await form()
  const { name } = members[1]
  const [current, copy] = [join(directory, name), join(directory, 'copy')]
  await stop(name)
  await cp(current, copy, { recursive: true })
  await fill([members[0], await start(name)])
  await stop(name)
  await rm(current, { recursive: true })
  await rename(copy, current)
  const old = await start(name)
  await expectRepaired(old)
  expect(warnings).toEqual([expect.stringMatching(/older copy of the data directory/)])
  expect(await old.cluster.getText('key-7', { consistency: 'stale' })).toBe('value-7')
})

describe('state machines of the program', () => {
  class Sum implements StateMachine {
    sum = 0
    apply (commands: readonly Command[]): Uint8Array[] { return commands.map(({ data }) => Uint8Array.of(this.sum += data[0])) }
    async * snapshot (): AsyncGenerator<Uint8Array> { yield Uint8Array.of(this.sum) }
    async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const piece of source) this.sum = piece[0] }
    async reset (): Promise<void> { this.sum = 0 }
    digest: StateMachine['digest'] = async () => String(this.sum)
  }

  async function formWithSums (): Promise<{ members: Member[], sums: Sum[] }> {
    const byName = new Map(['a', 'b', 'c'].map(name => [name, new Sum()]))
    const members = await form(name => ({ machine: byName.get(name) }))
    await members[0].cluster.apply(Uint8Array.of(5))
    await Promise.all(members.map(async ({ cluster }) => await cluster.barrier()))
    return { members, sums: members.map(({ name }) => byName.get(name) as Sum) }
  }

  const resultsOf = async (members: readonly Member[]): Promise<unknown[]> => {
    const found = await members[0].cluster.verify()
    return members.map(({ node }) => found.members.find(({ peer }) => peer === node.peerId.toString())?.result)
  }

  it('are compared at one index while commands go on, and the one that differs is repaired', async () => {
    const { members, sums } = await formWithSums()
    const applying = Array.from({ length: 20 }, async () => await members[1].cluster.apply(Uint8Array.of(1)))
    expect(await resultsOf(members)).toEqual(['equal', 'equal', 'equal'])
    await Promise.all(applying)
    await members[2].cluster.barrier()
    sums[2].sum++
    // The member may have stopped before the leader has its digest.
    expect(await resultsOf(members)).toEqual(['equal', 'equal', expect.stringMatching(/differs|no-response/)])
    await expectRepaired(members[2])
    expect(sums.map(({ sum }) => sum)).toEqual([25, 25, 25])
  })

  it('all report a difference without a majority, and nobody is set aside', async () => {
    const { members, sums } = await formWithSums()
    sums[1].sum++
    sums[2].digest = undefined
    expect(await resultsOf(members)).toEqual(['disputed', 'disputed', 'no-digest'])
    for (const { cluster } of members) {
      await vi.waitFor(() => { expect(cluster.stats().dispute).toMatch(/no majority of the voters agrees/) }, PATIENCE)
      expect(cluster.stats().setAside).toEqual([])
    }
    sums[1].sum--
    await using client = members[1].node.client(NS)
    expect(await client.verify()).toMatchObject({ ok: true })
    await vi.waitFor(() => { expect(members.map(({ cluster }) => cluster.stats().dispute)).toEqual([undefined, undefined, undefined]) }, PATIENCE)
  })
})
