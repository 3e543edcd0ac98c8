import { checkInteger, checkOptions } from '../../../base/arguments.js'
import { backoffMs } from '../../../base/async/backoff.js'
import { pause } from '../../../base/async/signals.js'
import { forCaller } from '../../../base/caller-stack.js'
import { isTransient } from '../../../base/failures.js'
import { ConflictError, messageOf } from '../../../errors.js'
import { showKey } from '../../../api/validate.js'
import { checkFunction } from './json-codec.js'
import { Reservation } from './reservation.js'
import { checkLease } from '../kv-operations.js'
import { inTurn } from '../../../recipes/shared/call-order.js'
import type { Encoded, JsonCodec } from './json-codec.js'
import type { JsonUpdateOptions } from '../../../recipes/json-types.js'
import type { Row } from '../../../recipes/key-value.js'
import type { PendingCall } from '../../../recipes/shared/call-order.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'

const DEFAULT_ATTEMPTS = 50
const MAX_ATTEMPTS = 10_000
const CONTENTION = { minMs: 8, maxMs: 500 }
/** Pauses while another update has reserved the key. The last winner begins with the longest, or near callers would keep winning. */
const RESERVED = { minMs: 8, maxMs: 250 }
/** Limits of the time for which an attempt reserves its key, in ms. Between them, it gets twice the time that the last one has needed. */
const KEPT_MS = { least: 250, most: 10_000 }
/** Last attempt that may reserve its key for longer. That does not help against plain writes. */
const PATIENT_ATTEMPTS = 3

/** A new value, and the row that it was computed from. */
interface Computed<T> { readonly row: Row | undefined, readonly encoded: Encoded<T> }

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
  const { kv, clock, log, random } = context
  const { signal, forward, peer, ttl } = options
  const maxAttempts = checkInteger(options.maxAttempts ?? DEFAULT_ATTEMPTS, 1, MAX_ATTEMPTS, 'maxAttempts')
  const lease = options.lease === undefined ? undefined : checkLease(options.lease)
  const encodeChanged = async (row: Row | undefined): Promise<Encoded<T>> => {
    const whatNew = `The new value of ${showKey(key)}`
    if (row === undefined) return await codec.encode(await change(undefined), whatNew, key)
    const { value, encode } = await codec.edit(row.value, `The value of ${showKey(key)}`, whatNew, key)
    return await encode(await change(value))
  }
  using call = addUpdate(context, key, options)
  const compute = async (row: Row | undefined): Promise<Computed<T>> =>
    ({ row, encoded: await call.runProgram(inTurn(async () => await encodeChanged(row), call)) })
  const read = async (): Promise<Row | undefined> => {
    const askedAt = clock.now()
    try {
      return (await kv.read(key, { signal, peer })).row
    } catch (error) {
      // If each waiting update tried again by itself, a thousand would take hours to fail.
      const isShared = isTransient(error) && signal?.aborted !== true && peer === undefined
      for (const later of isShared ? call.waiting() : []) if (later.isUpdate && later.calledAt <= askedAt) later.refuse(error)
      throw error
    }
  }
  /**
   * The first read can pass the handle's earlier writes. The comparison notices that, unless `change` has thrown. Then a transaction, which
   * follows those writes, reads the key again.
   */
  const computeFirst = async (row: Row | undefined): Promise<Computed<T>> => {
    try {
      return await compute(row)
    } catch (error) {
      call.signal.throwIfAborted()
      const again = await kv.txn({ then: [{ type: 'get', key }] }, { signal, forward, peer }).catch((cause: unknown) => {
        log('an update has not read its key again: %s', messageOf(cause))
      })
      const found = again?.results[0]
      if (found?.type !== 'get' || found.row?.modRevision === row?.modRevision) throw error
      return await compute(found.row)
    }
  }
  const attempt = async (): Promise<T> => {
    using reservation = new Reservation(context, key, { signal, forward, peer }, call.signal)
    for (let losses = 0, attempts = 0, neededMs = 0; ; losses++) {
      const askedAt = clock.now()
      const keptMs = Math.max(KEPT_MS.least, attempts >= PATIENT_ATTEMPTS ? 0 : Math.min(2 * neededMs, KEPT_MS.most))
      const reserved = reservation.isWanted ? await reservation.take(keptMs) : undefined
      if (reserved === 'busy') {
        // The request counts towards the pause, so that a distant caller asks as often as a near one.
        const ms = backoffMs(reservation.hasWonBefore ? Infinity : losses, RESERVED, random)
        await pause(clock, Math.max(0, askedAt + ms - clock.now()), call.signal)
        continue
      }
      const found = reserved === undefined ? await read() : reserved.row
      call.signal.throwIfAborted()
      const { row, encoded: { text, value } } = await (reserved === undefined && attempts === 0 ? computeFirst(found) : compute(found))
      const isKept = row !== undefined && ttl === undefined && lease === undefined
      const lifetime = !isKept ? { ttl, lease } : row.lease === 0 ? { keepTtl: true } : { lease: row.lease }
      const isLast = ++attempts === maxAttempts
      const unchanged = { key, modRevision: row?.modRevision ?? 0 }
      if ((await reservation.write(unchanged, { type: 'set', key, value: text, ...lifetime }, isLast)).succeeded) return value
      if (isLast) {
        throw new ConflictError(`${showKey(key)} was changed by others during each of ${maxAttempts} attempts to update it: ` +
          'nothing was written; try again later, or raise maxAttempts')
      }
      neededMs = clock.now() - askedAt
      await pause(clock, backoffMs(losses, CONTENTION, random), call.signal)
    }
  }
  try {
    return await call.whenFirst(async () => await inTurn(attempt))
  } catch (error) {
    // The errors of requests have the caller's line already, and those of the callback stay as they are.
    throw error === call.signal.reason ? forCaller(error, options) : error
  }
}

function addUpdate ({ order }: RecipeContext, key: Uint8Array, options: JsonUpdateOptions): PendingCall {
  try {
    return order.addUpdate(key, options.lease, options.signal)
  } catch (error) {
    throw forCaller(error, options)
  }
}
