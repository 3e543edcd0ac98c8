import { raceSignal } from 'race-signal'
import { checkInteger, checkOptions } from '../../../base/arguments.js'
import { backoffMs } from '../../../base/async/backoff.js'
import { LinkedSignal, pause } from '../../../base/async/signals.js'
import { forCaller } from '../../../base/caller-stack.js'
import { ConflictError, MembershipError } from '../../../errors.js'
import { showKey } from '../../../api/validate.js'
import { checkFunction } from './json-codec.js'
import { Reservation } from './reservation.js'
import { UpdateTurn } from './update-turn.js'
import { checkLease } from '../kv-operations.js'
import { RecentRefusals } from '../../../recipes/shared/newer-command.js'
import type { Encoded, JsonCodec } from './json-codec.js'
import type { JsonUpdateOptions } from '../../../recipes/json-types.js'
import type { ReadOptions, Row, SetOptions, TxnResult } from '../../../recipes/key-value.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'

const DEFAULT_ATTEMPTS = 50
const MAX_ATTEMPTS = 10_000
const CONTENTION = { minMs: 8, maxMs: 500 }
/** Pauses while another update has reserved the key. The last winner begins with the longest, or near callers would keep winning. */
const RESERVED = { minMs: 8, maxMs: 250 }

type Lifetime = Pick<SetOptions, 'ttl' | 'lease'> & { keepTtl?: true }

const keepTtlRefusals = new RecentRefusals()

/**
 * Changes a value by compare-and-set; see `JsonKeyValue.update`.
 *
 * Only a failed comparison is retried. After an unknown outcome, even finding the new value would prove nothing: another process that
 * increments the same counter writes the same bytes.
 */
export async function updateJson<T> (
  context: RecipeContext, codec: JsonCodec<T>, key: Uint8Array, change: (current: T | undefined) => unknown, options: JsonUpdateOptions = {}
): Promise<T> {
  checkFunction(change, 'The second argument of update')
  checkOptions(options, ['maxAttempts', 'lease', 'ttl', 'forward', 'peer', 'signal'], 'the options of update')
  const { clock, random } = context
  const { signal, forward, peer, ttl } = options
  const maxAttempts = checkInteger(options.maxAttempts ?? DEFAULT_ATTEMPTS, 1, MAX_ATTEMPTS, 'maxAttempts')
  const lease = options.lease === undefined ? undefined : checkLease(options.lease)
  const compute = async (row: Row | undefined): Promise<Encoded<T>> => {
    const whatNew = `The new value of ${showKey(key)}`
    if (row === undefined) return await codec.encode(await change(undefined), whatNew, key)
    const { value, encode } = await codec.edit(row.value, `The value of ${showKey(key)}`, whatNew, key)
    return await encode(await change(value))
  }
  using linked = new LinkedSignal([signal, context.signal])
  using turn = new UpdateTurn(context, key, linked.signal)
  using reservation = new Reservation(context, key, { signal, forward, peer })
  try {
    for (let losses = 0; ; losses++) {
      const keptMs = await turn.begin({ signal })
      const askedAt = clock.now()
      const reserved = reservation.isWanted ? await reservation.take(keptMs) : undefined
      if (reserved === 'busy') {
        turn.pass()
        // The request counts towards the pause, so that a distant caller asks as often as a near one.
        const ms = backoffMs(reservation.hasWonBefore ? Infinity : losses, RESERVED, random)
        await pause(clock, Math.max(0, askedAt + ms - clock.now()), linked.signal)
        continue
      }
      const row = reserved === undefined ? await turn.read({ signal, peer }) : reserved.row
      linked.signal.throwIfAborted()
      const { text, value } = await turn.compute(raceSignal(compute(row), linked.signal))
      const write = async (lifetime: Lifetime): Promise<TxnResult> => await reservation.write(
        // Not the version: it begins at 1 again when the key is deleted and created anew.
        { key, modRevision: row?.modRevision ?? 0 }, { type: 'set', key, value: text, ...lifetime }, turn.attempts === maxAttempts)
      const isKept = row !== undefined && ttl === undefined && lease === undefined
      const { succeeded } = await (isKept ? keepLifetime(context, row, { signal, peer }, write) : write({ ttl, lease }))
      turn.end()
      if (succeeded) return value
      if (turn.attempts === maxAttempts) {
        throw new ConflictError(`${showKey(key)} was changed by others during each of ${maxAttempts} attempts to update it: ` +
          'nothing was written; try again later, or raise maxAttempts')
      }
      await pause(clock, backoffMs(losses, CONTENTION, random), linked.signal)
    }
  } catch (error) {
    // The errors of requests have the caller's line already, and those of the callback stay as they are.
    throw error === linked.signal.reason ? forCaller(error, options) : error
  }
}

/** Writes a key so that it keeps its lease or its expiry. In a group that cannot keep an expiry, the key gets the time that it has left. */
async function keepLifetime (
  context: RecipeContext, { key, lease }: Row, options: ReadOptions, write: (lifetime: Lifetime) => Promise<TxnResult>
): Promise<TxnResult> {
  if (lease !== 0) return await write({ lease })
  if (!keepTtlRefusals.has(context)) {
    try {
      return await write({ keepTtl: true })
    } catch (error) {
      if (!(error instanceof MembershipError)) throw error
      keepTtlRefusals.add(context)
    }
  }
  const { rows } = await context.kv.scan({ ...options, key, keysOnly: true, ttls: true })
  return await write({ ttl: rows.at(0)?.ttl })
}
