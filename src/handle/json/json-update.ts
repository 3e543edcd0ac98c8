import { raceSignal } from 'race-signal'
import { checkInteger, checkOptions } from '../../base/arguments.js'
import { backoffMs } from '../../base/async/backoff.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import { forCaller } from '../../base/caller-stack.js'
import { ConflictError } from '../../errors.js'
import { showKey } from '../../api/validate.js'
import { checkFunction } from './json-codec.js'
import { UpdateTurn } from './update-turn.js'
import { checkLease } from '../kv-operations.js'
import type { Encoded, JsonCodec } from './json-codec.js'
import type { JsonUpdateOptions } from '../../recipes/json-types.js'
import type { Row } from '../../recipes/key-value.js'
import type { RecipeContext } from '../../recipes/shared/context.js'

const DEFAULT_ATTEMPTS = 50
const MAX_ATTEMPTS = 10_000
const CONTENTION = { minMs: 8, maxMs: 500 }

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
  const { kv, clock, random } = context
  const { signal, forward, peer, ttl } = options
  const maxAttempts = checkInteger(options.maxAttempts ?? DEFAULT_ATTEMPTS, 1, MAX_ATTEMPTS, 'maxAttempts')
  const lease = options.lease === undefined ? undefined : checkLease(options.lease)
  const compute = async (row: Row | undefined): Promise<Encoded<T>> => {
    const current = row === undefined ? undefined : await codec.decode(row.value, `The value of ${showKey(key)}`, key)
    return await codec.encode(await change(current), `The new value of ${showKey(key)}`, key)
  }
  using linked = new LinkedSignal([signal, context.signal])
  using turn = new UpdateTurn(context, key, linked.signal)
  try {
    for (;;) {
      const row = await turn.read({ signal, peer })
      linked.signal.throwIfAborted()
      const { text, value } = await turn.compute(raceSignal(compute(row), linked.signal))
      const { succeeded } = await kv.txn({
        // Not the version: it begins at 1 again when the key is deleted and created anew.
        compare: [{ key, modRevision: row?.modRevision ?? 0 }],
        then: [{ type: 'set', key, value: text, ttl, lease: lease ?? (ttl === undefined ? row?.lease : undefined) }]
      }, { signal, forward, peer })
      turn.end()
      if (succeeded) return value
      if (turn.attempts === maxAttempts) {
        throw new ConflictError(`${showKey(key)} was changed by others during each of ${maxAttempts} attempts to update it: ` +
          'nothing was written; try again later, or raise maxAttempts')
      }
      await pause(clock, backoffMs(turn.attempts - 1, CONTENTION, random), linked.signal)
    }
  } catch (error) {
    // The errors of requests have the caller's line already, and those of the callback stay as they are.
    throw error === linked.signal.reason ? forCaller(error, options) : error
  }
}
