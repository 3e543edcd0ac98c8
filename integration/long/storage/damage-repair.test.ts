import { randomBytes } from 'node:crypto'
import { cp, readdir, rename, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { StoreCorruptError } from '../../../src/index.js'
import { changePage, damageRunning, damageStopped, directory, expectRepaired, fill, form, NS, PATIENCE, start, stop, storedPage, useDamagedGroup, warnings } from '../../storage/damaged-group.js'
import type { Command, StateMachine } from '../../../src/index.js'
import type { Member } from '../../storage/damaged-group.js'

useDamagedGroup()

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
    const leader = await damageRunning(members[0], changePage)
    await leader.cluster.transferLeadership(leader.node.peerId)
    await vi.waitFor(() => { expect(leader.cluster.isLeader()).toBe(true) }, PATIENCE)
    expect(await leader.cluster.getText('key-7')).toBe('value-7')
    expect(leader.cluster.isLeader()).toBe(false)
    await expectRepaired(leader)
  })

  it('stop the only voter, which keeps its data and goes on once that is whole again', async () => {
    const alone = { bootstrap: { mode: 'force' } } as const
    const member = await start('a', alone)
    await fill([member])
    let page!: [Uint8Array, Uint8Array]
    const { cluster } = await damageRunning(member, async (runs, store) => {
      page = await storedPage(runs, store)
      await changePage(runs, store)
    }, alone)
    await expect(cluster.get('key-7')).rejects.toThrow(/only voter.*raftmesh restore/)
    expect(cluster.state()).toBe('failed')
    await stop('a')
    await expect(start('a', alone)).rejects.toThrow(StoreCorruptError)
    await damageStopped('a', async (_, store) => { await store.batch([{ type: 'put', key: page[0], value: page[1] }], { sync: true }) })
    expect(await (await start('a', alone)).cluster.getText('key-7')).toBe('value-7')
  })
})

describe('a segment file', () => {
  const damages: Record<string, (file: string) => Promise<void>> = {
    'is missing': rm,
    'is cut short': async file => { await truncate(file, 100_000) },
    'has other bytes': async file => { await writeFile(file, randomBytes(100), { flag: 'r+' }) }
  }

  it.each(Object.keys(damages))('that %s is repaired from the others', async how => {
    const members = await form()
    const value = randomBytes(300_000)
    await members[0].cluster.set('large', value)
    await fill(members)
    const { name } = members[1]
    await stop(name)
    const files = (await readdir(join(directory, name), { recursive: true })).filter(file => file.endsWith('.rows'))
    await damages[how](join(directory, name, files[0]))
    const damaged = await start(name)
    await expectRepaired(damaged)
    expect(warnings).toEqual([expect.stringMatching(/is damaged: .* of its rows/)])
    expect(value.equals(await damaged.cluster.get('large', { consistency: 'stale' }) as Uint8Array)).toBe(true)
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
