import type { JsonKeyValue, StandardSchema } from './json-types.js'
import type { KeyValue } from './key-value.js'
import type { Recipes } from './recipes.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { Duration } from '../base/values.js'

export interface SessionOptions extends AbortOptions {
  /** How long the session lasts without a keep-alive, in ms. Default 10,000; from 100 to 24 hours. */
  ttl?: Duration | undefined
}

/**
 * A handle whose writes are done exactly once. Each write has a number, and the group remembers its result. So if a response is lost, the
 * session safely sends the same write again. The session lasts as long as its lease.
 */
export interface Session extends KeyValue, Pick<Recipes, 'config' | 'eventLog'>, AsyncDisposable {
  /** Id of the session's lease. Set keys with this lease to have them deleted when the session ends. */
  readonly id: number
  /** Aborts with SessionExpiredError when the session has ended or may have ended. */
  readonly signal: AbortSignal
  /** Returns a view of this session in which values are JSON; see {@link Recipes.json}. */
  json: <T = unknown, Input = T>(schema?: StandardSchema<Input, T>) => JsonKeyValue<T, Input>
  /** Ends the session and deletes the keys of its lease. Other writes of the session stay. */
  close: (options?: AbortOptions) => Promise<void>
}
