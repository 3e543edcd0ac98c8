import { beforeEach, describe, expect, it, vi } from 'vitest'
import { resolveBackupOptions } from '../../../src/api/backup-options.js'
import { BackupStore } from '../../../src/backup/store/index.js'
import { groupPrefixOf } from '../../../src/backup/store/layout.js'
import { silentLog } from '../../../src/base/log.js'
import { GroupRetention } from '../../../src/backup/schedule/group-retention.js'
import { backupsOfCopy } from '../../../src/addons/pool/host-backups.js'
import { A, B, sampleBackup } from '../store/sample-backups.js'
import { simulatedTarget } from '../../simulation/nodes/sim-storage.js'
import type { BackupOptions } from '../../../src/api/backup.js'
import type { BackupKeep } from '../../../src/backup/store/index.js'
import type { Target } from '../../../src/backup/store/target.js'
import type { BackupFiles } from '../../simulation/nodes/sim-storage.js'

const NS = '/raft/tenants/anna'
const DAY = 86_400_000

let files: BackupFiles
let target: Target
let store: BackupStore
let warnings: string[]
let lastIndex: number
let targets = 0

beforeEach(() => {
  files = new Map()
  // A process gives each warning once, and the text names the target.
  target = simulatedTarget(files, `/backups-${++targets}`)
  store = new BackupStore(target)
  warnings = []
  lastIndex = 0
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message, options) => {
    warnings.push(`${(options as { code: string }).code}: ${String(message)}`)
  })
  return () => { spy.mockRestore() }
})

async function add (count: number, daysAgo = 0, group = { namespace: NS, clusterId: A }): Promise<void> {
  for (let left = count; left > 0; left--) await store.add(sampleBackup({ ...group, index: ++lastIndex, createdAt: Date.now() - daysAgo * DAY }))
}

/** Does what a member does when it looks at its target. */
async function look (member: GroupRetention, namespace = NS): Promise<void> {
  const groups = await store.groups(namespace)
  member.onListing(groups)
  if (member.needsStoring(groups)) await member.storeRule(groups)
}

function memberOf (given: BackupOptions, { namespace, clusterId } = { namespace: NS, clusterId: A }): GroupRetention {
  // The store that has added the backups would take the time of the simulated target, which stands still, for the present.
  return new GroupRetention({ store: new BackupStore(target), namespace, clusterId, options: resolveBackupOptions(given), log: silentLog })
}

async function join (keep?: BackupKeep, group = { namespace: NS, clusterId: A }): Promise<GroupRetention> {
  const member = memberOf({ to: 'backups', keep }, group)
  await look(member, group.namespace)
  return member
}

async function leftBy (member: GroupRetention, clusterId = A): Promise<number> {
  await member.prune()
  return (await store.list({ namespace: NS })).filter(backup => backup.clusterId === clusterId).length
}

const pathOf = (name: string): string => target.locate(groupPrefixOf(NS, A) + name)
const rules = (): string[] => [...files.keys()].flatMap(path => /keep-[^/]*$/.exec(path) ?? [])

describe('a member without keep', () => {
  it('deletes none of the backups that the stored rule keeps', async () => {
    await join('30d')
    await add(41, 1)
    expect([await leftBy(await join()), warnings]).toEqual([41, []])
  })

  it.each<[BackupKeep, number]>([['30d', 31], [27, 27], [{ count: 35, age: '30d' }, 35], [3, 24], ['1h', 24]])(
    'follows the rule %j, but keeps at least 24', async (keep, left) => {
      await join(keep)
      await add(10, 40)
      await add(30, 1)
      expect([await leftBy(await join()), warnings]).toEqual([left, []])
    })

  it.each([26, 40])('deletes none of %i backups if no rule is stored, and stores none', async count => {
    await add(count, 400)
    const member = await join()
    expect([member.hasBacklog, await leftBy(member), rules(), warnings]).toEqual([false, count, [], []])
    await join(25)
    expect(await leftBy(member)).toBe(25)
  })

  it('has a backlog only if it starts with more backups than the stored rule keeps, and until it prunes', async () => {
    await join(24)
    await add(24)
    const early = await join()
    await add(1)
    await look(early)
    const members = [early, await join()]
    expect(members.map(member => member.hasBacklog)).toEqual([false, true])
    await members[1].prune()
    expect(members[1].hasBacklog).toBe(false)
  })

  it('obeys only the rule of its own group', async () => {
    await join('30d')
    await add(30)
    await store.markDeleted(NS, A)
    const created = { namespace: NS, clusterId: B }
    await add(25, 0, created)
    const member = await join(undefined, created)
    expect([await leftBy(member, B), await leftBy(member, A), warnings]).toEqual([25, 30, []])
  })
})

describe('a pruning', () => {
  it.each([[[1]], [[1, 15, 27]], [Array.from({ length: 20 }, (_, i) => i + 1)]])('deletes all but the locked backups %j', async locked => {
    await add(30)
    const remove = target.remove.bind(target)
    vi.spyOn(target, 'remove').mockImplementation(async (path, options) => {
      if (locked.some(index => path.includes(`-i${index}-`))) throw new Error('locked')
      await remove(path, options)
    })
    await expect((await join(3)).prune()).rejects.toThrow('locked')
    expect(new Set((await store.list()).map(({ index }) => index))).toEqual(new Set([...locked, 28, 29, 30]))
  })

  it('does not try each backup if all are refused', async () => {
    await add(30)
    const remove = vi.spyOn(target, 'remove').mockRejectedValue(new Error('no right to delete'))
    await expect((await join(3)).prune()).rejects.toThrow('no right to delete')
    expect(remove).toHaveBeenCalledTimes(8)
  })
})

describe('a member with keep', () => {
  it.each([3, '30d'])('%j has a backlog at its start only if the last pruning has left too many', async keep => {
    await add(3, 40)
    expect((await join(keep)).hasBacklog).toBe(false)
    await add(1)
    const member = await join(keep)
    expect(member.hasBacklog).toBe(true)
    await member.prune()
    expect([(await join(keep)).hasBacklog, (await join(1)).hasBacklog]).toEqual([false, false])
  })

  it('stores its rule once, and not again after a restart', async () => {
    await look(await join('30d'))
    await join({ count: 1, age: 30 * DAY })
    expect([rules(), warnings]).toEqual([['keep-1-c1-a2592000000.rule'], []])
  })

  it('lowers the rule with a warning, and prunes by it', async () => {
    const earlier = await join('30d')
    await add(40)
    const member = await join(5)
    expect(warnings).toEqual([expect.stringMatching(/^RAFTMESH_RETENTION: .* had the rule to keep 30d, and this node keeps 5,/)])
    await look(earlier)
    expect([await leftBy(await join()), await leftBy(member), rules().length, warnings.length]).toEqual([24, 5, 2, 1])
  })

  it('warns when it deletes what a later rule keeps', async () => {
    const member = await join(5)
    await join('30d')
    await add(5)
    expect([await leftBy(member), warnings]).toEqual([5, []])
    await add(1)
    expect([await leftBy(member), warnings]).toEqual([5, [expect.stringContaining('had the rule to keep 30d, and this node keeps 5,')]])
  })

  it.each<[BackupKeep, BackupKeep, boolean]>([
    [24, 23, true], [24, 25, false], ['30d', '7d', true], ['7d', '30d', false], [24, '30d', false], [100, '1d', true], ['1d', 100, false],
    ['30d', 24, true], [{ count: 9, age: '30d' }, '30d', true], [{ count: 9, age: '1h' }, 9, true], [9, { count: 9, age: '1h' }, false]
  ])('that changes the rule from %j to %j warns: %s', async (before, after, warns) => {
    await join(before)
    await join(after)
    expect([rules().length, warnings.length]).toEqual([2, Number(warns)])
  })

  it('stores its rule again if the target has lost it', async () => {
    const member = await join('30d')
    files.clear()
    await look(member)
    expect(rules()).toHaveLength(1)
  })

  it('does not take a short age for a missing unit', async () => {
    await add(2)
    expect([await leftBy(await join('30m')), warnings]).toEqual([2, []])
  })
})

describe('the markers of rules', () => {
  it('count by their number, also above nine', async () => {
    for (let count = 25; count <= 36; count++) await join(count)
    await add(40)
    expect(await leftBy(await join())).toBe(36)
  })

  it.each([[30, '30d'], ['30d', 30]])('keep what %j or %j keeps if both were stored at the same time', async (...keeps) => {
    const groups = await store.groups(NS)
    for (const keep of keeps) await memberOf({ to: 'backups', keep }).storeRule(groups)
    await add(35, 40)
    expect(await leftBy(await join())).toBe(30)
    await add(35)
    expect(await leftBy(await join())).toBe(36)
  })

  it.each(['', '\0\0\0', '{"raftmesh":"marker","keep":"1"}'])('keep their rule with the content %j', async content => {
    await join('30d')
    files.set(pathOf(rules()[0]), [Buffer.from(content)])
    await add(40)
    expect(await leftBy(await join())).toBe(40)
  })

  it.each(['keep-2-c1-a25', 'keep-2-c0.rule', 'keep-2-c1-w4.rule', 'keep-1-c3 (copy).rule'])(
    'let nothing be deleted if one is named %s, until a member stores its rule again', async name => {
      const owner = await join(3)
      files.set(pathOf(name), [])
      await add(25)
      const member = await join()
      await expect(member.prune()).rejects.toThrow(`${name} is damaged, so this node deletes none`)
      expect([member.hasBacklog, (await store.list()).length]).toEqual([false, 25])
      await look(owner)
      expect(await leftBy(member)).toBe(24)
    })

  it('do not make a rival or a listed namespace of a group without backups', async () => {
    await join('30d', { namespace: NS, clusterId: B })
    expect([await store.namespaces(), await store.isDeleted(NS)]).toEqual([[], false])
    await add(1)
    expect(await store.newest(NS)).toMatchObject({ clusterId: A, standing: 'current' })
  })
})

describe('a pool', () => {
  const inPool = (keep?: BackupKeep): BackupOptions => {
    return backupsOfCopy(resolveBackupOptions({ to: 'backups', keep }), () => undefined) as BackupOptions
  }

  it('stores only a rule that its user gave', async () => {
    await look(memberOf(inPool()))
    expect(rules()).toEqual([])
    await look(memberOf(inPool(24)))
    expect(rules()).toEqual(['keep-1-c24.rule'])
  })

  it('does not take a short age for a missing unit', () => {
    expect([resolveBackupOptions(inPool('20m')).keep, warnings]).toEqual([{ age: 1_200_000 }, []])
  })

  it('deletes no backups without keep', async () => {
    await add(31)
    expect(await leftBy(memberOf(inPool()))).toBe(31)
  })

  it('gives one warning for all its namespaces', async () => {
    for (const namespace of [NS, '/raft/tenants/bert']) {
      for (const keep of ['30d', '7d']) await look(memberOf(inPool(keep), { namespace, clusterId: A }), namespace)
    }
    expect(warnings).toEqual([expect.stringContaining('The backups of a namespace of /raft/tenants in')])
  })
})
