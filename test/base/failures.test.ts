import { expect, it } from 'vitest'
import { holdsWrites, meaningOf, RANK, reasonOf } from '../../src/base/failures.js'
import * as internal from '../../src/base/request-errors.js'
import * as errors from '../../src/errors.js'
import { failureOf, withHint } from '../../src/wire/index.js'
import { retryRequest } from '../../src/requests/protocol/retry.js'
import { ManualClock } from '../formation/clock.js'

const { BusyError, errorFromWire, NoLeaderError, RaftMeshError, SessionExpiredError, UnavailableError, UnknownOutcomeError } = errors
const HINTS = ['no-leader', 'no-id', 'no-result', 'hand-over', 'sign-again'] as const

const ALL: Array<[string, () => Error]> = [
  ...Object.entries<unknown>({ ...errors, ...internal })
    .filter(([, type]) => typeof type === 'function' && type.prototype instanceof RaftMeshError)
    .map(([name, type]): [string, () => Error] => [name, () => new (type as typeof RaftMeshError)('failed')]),
  ['RequestLostError, sent', () => new internal.RequestLostError('failed', true)],
  ['SessionExpiredError, unknown', () => new SessionExpiredError('failed', 'unknown')]
]

function describeMeaning (error: Error): string {
  const { repeats, isTransient, peer, rank, isResponse, isUnserved } = meaningOf(error)
  const flags = { transient: isTransient, silent: !isResponse, unserved: isUnserved, holds: holdsWrites(error) }
  return [`repeats ${repeats}`, peer, Object.keys(RANK)[rank], ...Object.entries(flags).flatMap(([name, is]) => is ? name : [])].join(', ')
}

it('gives each class of error its meaning', () => {
  const classes: Record<string, string[]> = {}
  for (const [name, make] of ALL) (classes[describeMeaning(make())] ??= []).push(name.replace('Error', ''))
  // The meaning of all that the table does not name.
  expect(classes['repeats all, works, member']).toHaveLength(16)
  delete classes['repeats all, works, member']
  expect(Object.entries(classes).map(([meaning, names]) => `${meaning}: ${names.sort().join(' ')}`).sort()).toMatchInlineSnapshot(`
    [
      "repeats all, away, absent, holds: Closed",
      "repeats all, away, absent, transient, silent, unserved, holds: RequestLost RequestLost, sent Unreachable",
      "repeats all, away, member, transient, holds: NoLeader Unavailable",
      "repeats all, away, nothing, transient, silent, unserved, holds: NoPeer",
      "repeats all, faulty, foreign: EncryptionKey",
      "repeats all, faulty, member, transient, holds: SessionExpired, unknown UnknownOutcome",
      "repeats all, faulty, member: GroupFailed StoreCorrupt StoreIO StorePoisoned",
      "repeats all, stranger, absent, transient, unserved, holds: UnknownNamespace",
      "repeats all, stranger, foreign: ForeignCluster",
      "repeats all, works, member, transient, holds: NotLeader",
      "repeats all, works, member, transient: Busy",
      "repeats none, away, absent, holds: HandleClosed",
      "repeats none, away, member, transient, holds: CutOff NotMember",
      "repeats none, stranger, absent, holds: NamespaceDeleted",
      "repeats none, works, member: Compacted InvalidArgument InvalidNamespace InvalidValue LeaseNotFound Membership MissingKey NotAuthorized QuotaExceeded Removed StorePermission TooLarge",
      "repeats reads, works, member: DiskFull",
    ]
  `)
})

it.each(HINTS)('the hint %s changes at most whether later writes are held', hint => {
  for (const [, make] of ALL) expect(meaningOf(withHint(make(), hint))).toEqual(meaningOf(make()))
  expect([new BusyError('busy'), new UnknownOutcomeError('lost')].map(error => holdsWrites(withHint(error, hint))))
    .toEqual([hint === 'hand-over', hint !== 'no-result'])
})

it('repeats nothing after an error of another library', () => {
  expect(describeMeaning(new TypeError('bug'))).toBe('repeats none, works, member')
})

it('a request that gives up keeps its reason apart, also for a peer and in a copy', async () => {
  const clock = new ManualClock()
  const what = `a read in /raft/${'long'.repeat(200)}`
  const options = { clock, random: () => 0.5, what, write: false, timeoutMs: 100 }
  const failing = retryRequest(async () => { throw new NoLeaderError('no leader') }, options).catch((error: unknown) => error as Error)
  await clock.advance(1_000)
  const error = await failing
  const { name, message, ...facts } = failureOf(error)
  const copy = new UnavailableError(error.message, { cause: error })
  expect(message).toBe(`${what} gave up after 100 ms: no leader`)
  expect([error, errorFromWire(name, message, undefined, facts), copy].map(reasonOf)).toEqual(['no leader', 'no leader', 'no leader'])
})
