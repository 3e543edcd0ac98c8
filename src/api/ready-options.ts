import { checkDuration, checkOptions } from '../base/arguments.js'
import { InvalidArgumentError } from '../errors.js'
import { MAX_MEMBER_WAIT_MS } from './presets.js'
import type { ReadyOptions } from './membership.js'

/** Limits of the timeout of a wait for other members, in ms. */
export const TIMEOUT_RANGE = { min: 1, max: MAX_MEMBER_WAIT_MS }

/** Key of an internal option of a client's `ready`. With true, the member is not ready while another group of its name answers it. */
export const WITHOUT_SPLIT = Symbol('without split')
/** Key of the timeout that an error names, in ms, if the command line has spent a part of it before the call. */
export const WHOLE_TIMEOUT = Symbol('whole timeout')

export interface WhenReadyOptions {
  /** In ms. Infinity: no timeout. */
  readonly timeoutMs: number
  readonly signal?: AbortSignal
  /** Called whenever what is missing has changed. */
  readonly onProgress?: (missing: string) => void
}

/** `call`: name of the function that has got the options. */
export function checkReady (options: ReadyOptions = {}, call = 'ready'): WhenReadyOptions {
  checkOptions(options, ['signal', 'timeout', 'onProgress'], `the options of ${call}`)
  const { signal, onProgress } = options
  if (onProgress !== undefined && typeof onProgress !== 'function') {
    throw new InvalidArgumentError(`onProgress must be a function, got ${typeof onProgress}`)
  }
  const timeoutMs = options.timeout === undefined ? Infinity : checkDuration(options.timeout, 0, 'timeout', TIMEOUT_RANGE)
  return { timeoutMs, signal, onProgress }
}
