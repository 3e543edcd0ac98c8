import { describe, expect, it } from 'vitest'
import { InvalidArgumentError } from '../../../src/errors.js'
import { POSITIONS, startAbove, TERMS } from '../../../src/recovery/restore/restored-group.js'

const BACKUP = Date.UTC(2026, 5, 1)

describe.each([['revisions', POSITIONS], ['terms', TERMS]])('the %s of a successor', (_, counter) => {
  it('begin above all that earlier successors have used, whichever generation it comes from', () => {
    const backups = [{ last: 500, time: BACKUP }]
    let used = 500
    for (let restore = 1; restore <= 10_000; restore++) {
      const now = BACKUP + restore * 1_000
      const { last, time } = backups[restore % 3 === 0 ? 0 : backups.length - 1]
      const start = startAbove(last, time, counter, now)
      if (start <= used) expect.fail(`restore ${restore} begins at ${start}, and ${used} was used`)
      used = start + 900 * counter.perMs
      backups.push({ last: start + 10, time: now })
    }
    expect(used).toBeLessThan(1e15)
  })

  it('still jump, and rise with each restore, if the data is ahead of the clock', () => {
    const last = startAbove(0, BACKUP, counter, Date.UTC(2040, 0, 1))
    const [first, second] = [1_000, 2_000].map(ms => startAbove(last, BACKUP, counter, BACKUP + ms))
    expect(first).toBeGreaterThan(last + counter.jump)
    expect(second).toBeGreaterThan(first)
    expect(startAbove(500, BACKUP, counter, 0)).toBe(500 + counter.jump)
  })
})

it('refuses a clock that would use up the safe integers', () => {
  expect(() => startAbove(500, BACKUP, POSITIONS, Date.UTC(2400, 0, 1))).toThrow(InvalidArgumentError)
})
