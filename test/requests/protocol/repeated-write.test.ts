import { describe, expect, it } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { refusalError } from '../../../src/engine/group/refusals.js'
import { BusyError, NoLeaderError, NotAuthorizedError, quotaExceeded, UnknownOutcomeError } from '../../../src/errors.js'
import { idRefusal } from '../../../src/requests/member/recent-writes.js'
import { RepeatedWrite, WriteSender } from '../../../src/requests/protocol/repeated-write.js'
import { RequestLostError } from '../../../src/wire/index.js'

const TO = { peer: 'a', clusterId: 'group', committed: 5 }
const LOST = new RequestLostError('reset', true)
const REFUSED = new NoLeaderError('none')

/** Returns a write whose copies have failed with these errors, and a later write of its sender. */
function after (...errors: Error[]): { write: RepeatedWrite, later: RepeatedWrite } {
  const sender = new WriteSender({ clock: systemClock, newId: () => 'id' })
  const write = new RepeatedWrite(sender, 'a write')
  for (const error of errors) {
    write.begin(TO)
    write.failed(error)
  }
  return { write, later: new RepeatedWrite(sender, 'a write') }
}

describe('a repeated write', () => {
  it('keeps its id, its index and its group once a copy may be done', () => {
    expect(after(LOST, idRefusal('why')).write.begin({ ...TO, committed: 9 })).toEqual({ id: 'id0', after: 5, leftOut: [] })
    expect(() => after(LOST).write.begin({ ...TO, clusterId: 'recovered' })).toThrow(/may have happened/)
  })

  it('begins anew if every copy was refused', () => {
    expect(after(REFUSED).write.begin({ ...TO, clusterId: 'recovered', committed: 9 })).toEqual({ id: 'id1', after: 9, leftOut: [] })
    expect(after(idRefusal('why')).write.begin(TO)).toBeUndefined()
  })

  it.each([
    { first: REFUSED, last: new NotAuthorizedError('no'), outcome: 'refused' },
    { first: LOST, last: new NotAuthorizedError('no'), outcome: 'unknown' },
    { first: LOST, last: quotaExceeded('full'), outcome: 'refused' }
  ])('is $outcome after $first.name and $last.name', async ({ first, last, outcome }) => {
    await expect(after(first, last).write.outcome(Promise.reject(last), () => 0)).rejects.toMatchObject({ outcome })
  })

  it.each([LOST, new UnknownOutcomeError('not seen to commit')])('says why it was not repeated after $name', async first => {
    const endedBy = (last: Error): Promise<never> => after(first, last).write.outcome(Promise.reject(last), () => 0)
    await expect(endedBy(new NotAuthorizedError('revoked'))).rejects.toThrow(/could not be repeated: revoked$/)
    await expect(endedBy(idRefusal('forgotten'))).rejects.toThrow(/could not be repeated: .*forgotten$/)
    await expect(endedBy(REFUSED)).rejects.toThrow(/^(?!.*could not be repeated)/)
  })

  it('is unknown if a copy was lost, and a later one had each of its commands refused', async () => {
    await expect(after(LOST).write.outcome(Promise.resolve(0), index => index)).rejects.toMatchObject({ outcome: 'unknown' })
    expect(await after(REFUSED).write.outcome(Promise.resolve(0), index => index)).toBe(0)
  })

  it('holds later writes back after a loss or a hand-over, but not in an overload', () => {
    const errors = [LOST, REFUSED, refusalError('/raft/a', 'transferring', '', undefined), new BusyError('overloaded')]
    expect(errors.map(error => after(error).later.mustWait('a'))).toEqual([true, true, true, false])
  })

  it('lets no later write overtake it on a shorter path', async () => {
    const { write, later } = after()
    write.begin(TO)
    expect([later.mustWait('a'), later.mustWait('leader')]).toEqual([false, true])
    await write.outcome(Promise.resolve(6), index => index)
    expect(later.mustWait('leader')).toBe(false)
  })

  it('holds later writes back after an attempt that has sent nothing, until it is sent', () => {
    const { write, later } = after()
    write.failed(REFUSED)
    expect([write.mustWait('a'), later.mustWait('a')]).toEqual([false, true])
    write.begin(TO)
    expect(later.mustWait('a')).toBe(false)
  })
})
