import { describe, expect, it } from 'vitest'
import { byteString } from '../../../src/base/bytes.js'
import { NotAuthorizedError } from '../../../src/errors.js'
import { encodeBundle } from '../../../src/kv/commands/bundle.js'
import { idsIn, isValidId, noteOf, recordedOutcome } from '../../../src/requests/member/write-notes.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { EntryWrite } from '../../../src/requests/member/write-notes.js'
import type { Refused } from '../../../src/wire/index.js'

const CALLER = '12D3KooW-the-end-of-it'
const bundle = (...numbers: number[]): Uint8Array => encodeBundle(numbers.map(number => Uint8Array.of(1, number)))
const single = PendingWrite.of(Uint8Array.of(1, 1))
const refusal = (position: number, message: string): Refused => ({ position, failure: { name: 'NotAuthorizedError', message } })
const without = (write: PendingWrite, number: number): PendingWrite => {
  return write.check(({ bytes }) => bytes[1] === number ? new NotAuthorizedError('no') : undefined)
}
const withId = (id: string, write: PendingWrite, leftOut: Refused[] = [], term = 1): EntryWrite => {
  return { write, checked: { once: { id, after: 0, leftOut }, principal: CALLER, term } }
}
const textOf = (...writes: EntryWrite[]): string => byteString(noteOf(writes)?.bytes as Uint8Array)

describe('the note of an entry', () => {
  const shared = textOf(withId('ab', single), { write: single }, withId('a', PendingWrite.of(bundle(1, 2))))
  const applied = { index: 7, result: bundle(10, 11, 12, 13) }

  it('is absent if no write has an id', () => {
    expect(noteOf([{ write: single }, { write: single }])).toBeUndefined()
  })

  it('has a fixed format', () => {
    expect(textOf(withId('a', single))).toBe('a he-end-of-it *')
    expect(shared).toBe('ab he-end-of-it 0\na he-end-of-it 2+2')
    expect(textOf(withId('a', without(PendingWrite.of(bundle(1, 2)), 2), [refusal(0, 'no')])))
      .toBe('a he-end-of-it * [["NotAuthorizedError","no",[0,2]]]')
  })

  it('holds only for the earliest term in which one of its ids was checked', () => {
    expect(noteOf([withId('a', single, [], 3), withId('b', single, [], 4)])?.term).toBe(3)
  })

  it('gives each write its own results, and none to another caller', () => {
    expect(idsIn(shared)).toEqual(['ab', 'a'])
    expect(recordedOutcome(shared, applied, 'ab', CALLER)).toEqual({ index: 7, result: Uint8Array.of(1, 10), refused: [], isRecorded: true })
    expect(recordedOutcome(shared, applied, 'a', CALLER)?.result).toEqual(bundle(12, 13))
    expect(recordedOutcome(shared, applied, 'a', 'another')).toBeUndefined()
  })

  it('keeps a message with line breaks and any characters', () => {
    const refused = [refusal(1, 'the key "größe\nb x *"')]
    const note = textOf(withId('a', PendingWrite.of(bundle(1)), refused))
    expect(idsIn(note)).toEqual(['a'])
    expect(recordedOutcome(note, applied, 'a', CALLER)?.refused).toEqual(refused)
  })

  it('stays small with many long refusals, and keeps their positions and classes', () => {
    const refused = Array.from({ length: 100 }, (_, i) => refusal(i, `${i}`.padEnd(4_000)))
    const note = textOf(withId('a', PendingWrite.of(bundle(1)), refused))
    expect(note.length).toBeLessThan(2_500)
    expect(recordedOutcome(note, applied, 'a', CALLER)?.refused).toEqual(refused.map((_, i) => refusal(i, expect.any(String) as string)))
  })

  it('decides alone which commands of a repeated bundle were refused', () => {
    const write = PendingWrite.of(bundle(1, 2))
    const recorded = recordedOutcome(textOf(withId('a', without(write, 1))), { index: 7, result: bundle(12) }, 'a', CALLER)
    expect(without(write, 2).settle(recorded).refused).toEqual([refusal(0, 'no')])
  })

  it('takes only ids that cannot break a line', () => {
    const id = 'a'.repeat(16)
    expect([id, id + id, id.slice(1), `${id + id}a`, `${id} `, `${id}\n`].map(isValidId)).toEqual([true, true, false, false, false, false])
  })
})
