import { setRealTimer } from '../base/async/clock.js'
import { whenAborted } from '../base/async/signals.js'
import { givenUpError } from '../requests/protocol/kv-results.js'
import { Plain } from './values.js'
import type { Calls } from './calls.js'
import type { MemberSide } from './member-side.js'
import type { Timer } from '../base/async/clock.js'
import type { SendWrite } from '../requests/handle/gathered-writes.js'
import type { OutgoingWrite } from '../requests/protocol/outgoing-write.js'

/** Wait for the child's verdict on an aborted write. It has two steps, so that an application that was blocked reads the pipe first. */
const VERDICT_STEP_MS = 250

export interface PipedWritesInit {
  /** The number of the handle. */
  readonly id: number
  readonly namespace: string
  readonly calls: Calls<MemberSide>
  readonly requestMs: number
}

/** Sends the writes of a handle to the child. Only the child knows whether one has left, so an abort waits a moment for its verdict. */
export class PipedWrites {
  /** The numbers by which the child knows the requests whose callers may give up one by one. */
  readonly #numbers = new WeakMap<OutgoingWrite, number>()
  #count = 0

  constructor (private readonly init: PipedWritesInit) {}

  readonly send: SendWrite = async (what, command, kv, { outgoing, ...options }) => {
    const { id, namespace, calls, requestMs } = this.init
    const { signal } = options
    if (outgoing !== undefined) this.#numbers.set(outgoing, ++this.#count)
    const number = outgoing && this.#count
    const sent = calls.call('propose', [id, what, new Plain(command), kv, options, number], { limitMs: requestMs, lane: namespace })
    if (signal === undefined) return await sent
    const { promise: late, reject } = Promise.withResolvers<never>()
    let timer: Timer | undefined
    const unlisten = whenAborted(signal, () => {
      timer = whenVerdictIsLate(() => { reject(givenUpError(`${what} in ${namespace}`, signal.reason)) })
    })
    try {
      return await Promise.race([sent, late])
    } finally {
      unlisten()
      timer?.cancel()
    }
  }

  /** Like `OutgoingWrite.withdraw`. Without a verdict, the write may have happened. */
  readonly withdraw = (outgoing: OutgoingWrite, position: number | undefined): Promise<boolean> => new Promise(resolve => {
    const { id, namespace, calls, requestMs } = this.init
    const timer = whenVerdictIsLate(() => { resolve(false) })
    calls.call('withdraw', [id, this.#numbers.get(outgoing) as number, position], { limitMs: requestMs, lane: namespace })
      .then(resolve, () => { resolve(false) }).finally(() => { timer.cancel() })
  })
}

function whenVerdictIsLate (fire: () => void): Timer {
  let timer = setRealTimer(VERDICT_STEP_MS, () => { timer = setRealTimer(VERDICT_STEP_MS, fire) })
  return { cancel: () => { timer.cancel() } }
}
