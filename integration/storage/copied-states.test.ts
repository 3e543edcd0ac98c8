/** A member that has copied its state from another one must not outvote a third. */
import { buffer } from 'node:stream/consumers'
import { describe, expect, it, vi } from 'vitest'
import { KvMachine } from '../../src/kv/index.js'
import { readComparisonNotes } from '../../src/member/damage/comparison-notes.js'
import { form, PATIENCE, start, stop, useDamagedGroup } from './damaged-group.js'
import { FaultySum } from './faulty-sum.js'
import type { Member } from './damaged-group.js'
import type { JoinOptions } from '../../src/index.js'
import type { OpenGroup } from '../../src/member/open-group.js'

useDamagedGroup()

const snapshots = { trailing: 0 }
const peerOf = ({ node }: Member): string => node.peerId.toString()
const groupOf = ({ cluster }: Member): OpenGroup => (cluster as unknown as { host: { openGroup: OpenGroup } }).host.openGroup
const isDisputed = ({ cluster }: Member): boolean => cluster.stats().dispute !== undefined

/** Returns the result of `verify` for each of the members, with the note of a copy. */
async function verify (members: readonly Member[]): Promise<string[]> {
  const { members: results } = await members[0].cluster.verify()
  return members.flatMap(member => results.filter(({ peer }) => peer === peerOf(member)))
    .map(({ result, copy }) => copy === undefined ? result : `${result}, ${copy}`)
}

/** Compacts the leader's log, once it has stopped waiting for the member that is down. */
async function compactPast (leader: Member, absent: Member, write: () => Promise<unknown>): Promise<void> {
  const progress = (): { match: number } | undefined => leader.cluster.stats().progress?.find(({ peer }) => peer === peerOf(absent))
  await expect.poll(async () => {
    await write()
    await groupOf(leader).group.snapshot()
    return leader.cluster.stats().firstIndex > (progress()?.match ?? Infinity) + 5
  }, { ...PATIENCE, interval: 100 }).toBe(true)
}

async function startFromSnapshot (name: string, options: JoinOptions): Promise<Member> {
  const member = await start(name, options)
  await expect.poll(() => member.cluster.stats().snapshotsInstalled, PATIENCE).toBeGreaterThan(0)
  return member
}

describe("a program's own machine", () => {
  const machines = new Map<string, FaultySum>()
  const machineOf = ({ name }: Member): FaultySum => machines.get(name) as FaultySum
  const own = (name: string): JoinOptions => {
    const machine = Object.assign(new FaultySum(), { reset: async () => { machine.sum = 0 } })
    machines.set(name, machine)
    return { machine, snapshots }
  }

  /** The leader comes first. The third member is down, and can catch up only with a snapshot. `fault` is added to the leader's sum. */
  async function withoutThird (fault: number): Promise<Member[]> {
    const [leader, other, third] = await form(own)
    await stop(third.name)
    machineOf(leader).sum += fault
    await compactPast(leader, third, async () => await leader.cluster.apply(Uint8Array.of(1)))
    await other.cluster.barrier()
    return [leader, other, third]
  }

  it.each([true, false])('a copy of the wrong leader does not outvote the right member. The dispute is known before: %s', async isKnown => {
    const [wrong, right, absent] = await withoutThird(1)
    const { sum } = machineOf(right)
    if (isKnown) expect(await verify([wrong, right])).toEqual(['disputed', 'disputed'])
    let third = await startFromSnapshot(absent.name, own(absent.name))
    await stop(third.name)
    third = await start(third.name, own(third.name))
    await third.cluster.apply(Uint8Array.of(1))
    expect(await verify([wrong, right, third])).toEqual(['disputed', 'disputed', 'disputed, unconfirmed'])
    expect([machineOf(right).sum, right.cluster.stats().damage]).toEqual([sum + 1, undefined])
    await expect.poll(() => [wrong, right, third].map(isDisputed), PATIENCE).toEqual([true, true, true])
    expect(JSON.stringify(await right.node.safeToStop())).toMatch(/"ok":false.*the only right one/)

    // The two states that count agree, so the copy is the one that is repaired.
    machineOf(wrong).sum--
    // No command has made this change, so the repair must not get the older snapshot.
    await buffer(wrong.cluster.backup())
    expect(await verify([wrong, right])).toEqual(['equal', 'equal'])
    await expect.poll(() => [third.cluster.stats().repairs, machineOf(third).sum], PATIENCE).toEqual([1, sum + 1])
    await expect.poll(async () => await right.node.safeToStop(), PATIENCE).toEqual({ ok: true, reasons: {} })
  })

  it('a copy votes once all members have had its digest', async () => {
    const [leader, other, absent] = await withoutThird(0)
    const third = await startFromSnapshot(absent.name, own(absent.name))
    expect(await verify([leader, other, third])).toEqual(['equal', 'equal', 'equal'])
    await expect.poll(() => third.cluster.stats().comparedAt, PATIENCE).toBeDefined()
    machineOf(other).sum++
    expect(await verify([leader, third])).toEqual(['equal', 'equal'])
    await expect.poll(() => other.cluster.stats().repairs, PATIENCE).toBe(1)
  })

  it('all members keep the log for an absent party up to a limit, and a replaced party ends no dispute', async () => {
    const [wrong, right, absent] = await withoutThird(1)
    const third = await startFromSnapshot(absent.name, own(absent.name))
    await wrong.cluster.verify()
    await expect.poll(() => [wrong, right, third].map(isDisputed), PATIENCE).toEqual([true, true, true])
    await stop(right.name)
    const { lastIndex } = wrong.cluster.stats()
    await expect.poll(() => wrong.cluster.stats().progress?.find(({ peer }) => peer === peerOf(right))?.active, PATIENCE).toBe(false)
    for (let n = 0; n < 10; n++) await wrong.cluster.apply(Uint8Array.of(1))
    for (const { cluster } of [wrong, third]) {
      await buffer(cluster.backup())
      expect(cluster.stats().firstIndex).toBeLessThanOrEqual(lastIndex + 1)
    }

    const hugeLog = vi.spyOn(groupOf(wrong).storage, 'logBytes', 'get').mockReturnValue(2 ** 40)
    await compactPast(wrong, right, async () => await wrong.cluster.apply(Uint8Array.of(1)))
    hugeLog.mockRestore()
    const replaced = await startFromSnapshot(right.name, own(right.name))
    expect(await verify([wrong, replaced, third])).toEqual(['disputed', 'disputed, replaces-party', 'disputed, unconfirmed'])
    expect([wrong, replaced, third].map(isDisputed)).toEqual([true, true, true])

    await replaced.cluster.leave()
    await expect.poll(() => [wrong, third].map(isDisputed), PATIENCE).toEqual([false, false])
    expect(await verify([wrong, third])).toEqual(['equal', 'equal'])
  })

  it('a dispute is stored while a member keeps the comparison waiting, and a missing digest does not end it', async () => {
    const [leader, other, slow] = await form(own)
    const held = Promise.withResolvers<void>()
    Object.assign(machineOf(slow), { digest: async () => await held.promise.then(() => '7') })
    machineOf(leader).sum++
    const verifying = verify([leader, other, slow])
    await expect.poll(async () => (await readComparisonNotes(groupOf(other).storage)).dispute, PATIENCE).toBeDefined()
    expect(isDisputed(other)).toBe(true)
    held.resolve()
    expect(await verifying).toEqual(['disputed', 'disputed', 'disputed'])
    machineOf(leader).fault = machineOf(other).fault = 'digest'
    expect(await leader.cluster.verify()).toMatchObject({ ok: false })
  })

  it('a join starts no comparison, which would pause the writes', async () => {
    const [leader, , absent] = await withoutThird(0)
    const digest = vi.spyOn(machineOf(leader), 'digest')
    const third = await startFromSnapshot(absent.name, own(absent.name))
    await third.cluster.apply(Uint8Array.of(1))
    expect(digest).not.toHaveBeenCalled()
  })
})

describe('the key-value store', () => {
  /** Forms a group whose third member is down, and needs a snapshot. Only the second member has the digest `y` after `differ`. */
  async function withoutThird (): Promise<{ members: Member[], differ: () => void }> {
    const members = await form(() => ({ snapshots }))
    await stop(members[2].name)
    await compactPast(members[0], members[2], async () => await members[0].cluster.set('k', 'v'))
    const differ = (): void => {
      const { scrub } = KvMachine.prototype
      const odd = groupOf(members[1]).machine as KvMachine
      vi.spyOn(odd, 'scrub').mockImplementation(async pace => (await scrub.call(odd, pace)).replace(/./g, '0'))
    }
    return { members, differ }
  }

  it('a copy of a party does not outvote the other party, and neither does a copy of that copy', async () => {
    const { members: [leader, other, absent], differ } = await withoutThird()
    differ()
    expect(await verify([leader, other])).toEqual(['disputed', 'disputed'])
    const third = await startFromSnapshot(absent.name, { snapshots })
    await third.cluster.ready({ timeout: PATIENCE.timeout })
    await leader.cluster.transferLeadership(peerOf(third))
    const fourth = await startFromSnapshot('d', { snapshots, bootstrap: { mode: 'join' } })
    expect(await verify([third, fourth, leader, other])).toEqual(['disputed, unconfirmed', 'disputed, unconfirmed', 'disputed', 'disputed'])
    expect(other.cluster.stats().damage).toBeUndefined()
  })

  it('a copy votes at once if there is no dispute', async () => {
    const { members: [leader, other, absent], differ } = await withoutThird()
    const third = await startFromSnapshot(absent.name, { snapshots })
    expect(leader.cluster.stats().comparedAt).toBeUndefined()
    differ()
    expect(await verify([leader, third])).toEqual(['equal', 'equal'])
    await expect.poll(() => other.cluster.stats().repairs, PATIENCE).toBe(1)
  })
})
