import { byteString, copyOf } from '../../base/bytes.js'
import { hasDatedPush } from '../../kv/definitions/dated-pushes.js'
import { isPlainWrite } from '../../kv/index.js'
import { idsIn, recordedOutcome } from './write-notes.js'
import type { Entry } from '../../raft/types.js'
import type { PendingWrite } from '../protocol/pending-write.js'
import type { Proposed } from '../protocol/proposed.js'

/**
 * Maximum number of requests that are answered here, and that the leader still holds. They no longer count in their handle's window, and
 * the leader accepts only a limited number from one peer.
 */
export const MAX_AHEAD = 1_024

/** A write that this member has sent on with an id. */
export interface ForwardedWrite {
  readonly id: string
  /** The peer or token that the leader records in the note. */
  readonly caller: string
  /** Called once its entry is applied here. Returns true if the write must wait for the leader's response after all. */
  readonly mustWait: () => boolean
}

/**
 * Answers the writes that this member has forwarded, from the entries that it applies itself. With offers, that is a round trip before the
 * leader's response arrives.
 */
export class EarlyAnswers {
  readonly #waiting = new Map<string, (note: string, applied: Proposed) => void>()
  #ahead = 0

  /** Number of writes that wait for their entry. */
  get waiting (): number { return this.#waiting.size }

  /**
   * Settles like the leader's `response`, unless the write's entry is applied here before. `finish` then does what the leader does with a
   * result, and may throw. The request goes on, because the windows of the stream count it until its response arrives.
   */
  race (
    { id, caller, mustWait }: ForwardedWrite, response: Promise<Proposed>, finish: (applied: Proposed) => Proposed
  ): Promise<Proposed> {
    // A client has sent a second copy. The leader answers that one.
    if (this.#waiting.has(id)) return response
    const { promise, resolve, reject } = Promise.withResolvers<Proposed>()
    let state: 'open' | 'ahead' | 'ended' = 'open'
    const answer = (outcome: Proposed): void => {
      if (state !== 'open' || this.#ahead >= MAX_AHEAD || mustWait()) return
      state = 'ahead'
      this.#ahead++
      resolve(finish(outcome))
    }
    this.#waiting.set(id, (note, applied) => {
      const outcome = recordedOutcome(note, applied, id, caller)
      // A note has only a summary of the refusals.
      if (outcome?.refused?.length !== 0) return
      // The caller owns its result. It is answered after the page, so that nothing can throw into the engine.
      Promise.resolve({ ...outcome, result: copyOf(outcome.result) }).then(answer).catch(reject)
    })
    const end = (): void => {
      this.#waiting.delete(id)
      if (state === 'ahead') this.#ahead--
      state = 'ended'
    }
    response.then(done => { end(); resolve(done) }, (error: unknown) => { end(); reject(error) })
    return promise
  }

  /** Call it with each applied page. */
  applied (entries: readonly Entry[], results: readonly Uint8Array[]): void {
    if (this.#waiting.size === 0) return
    for (const [i, { index, note }] of entries.entries()) {
      if (note === undefined) continue
      const text = byteString(note)
      // Line by line, or each write of a shared entry would search the whole note.
      for (const line of text.split('\n')) this.#waiting.get(idsIn(line)[0])?.(line, { index, result: results[i] })
    }
  }
}

/**
 * Returns whether only the leader may answer a write of the KV. It compares a date with the voters' clocks before it answers. And it judges
 * lease ids by the merges that it has applied, so a merge must not go on before it.
 */
export function needsLeadersAnswer ({ commands }: PendingWrite): boolean {
  return commands.some(one => !isPlainWrite(one.bytes) && (hasDatedPush(one.decoded) || one.decoded.type === 'raise'))
}
