import { RaftMeshError, UnavailableError, UnknownOutcomeError } from '../../errors.js'
import { encodeKvCommand } from '../../kv/definitions/kv-command.js'
import { PendingWrite } from './pending-write.js'
import type { CommandPort, SendOptions } from './requests.js'
import type { RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** Takes the place of a withdrawn command, so that the rest of its bundle keeps its positions, and its place among the handle's writes. */
const NOTHING = encodeKvCommand({ type: 'txn', compare: [], then: [], else: [] })

/**
 * Decides whether a write of this node's own program can still be withdrawn.
 *
 * Its copies wait in many places: for a leader, for earlier writes, for a window, for a dial, and in the leader's queue. None of these has
 * to find a withdrawn copy. Each copy calls {@link release} right before a stream or the log gets it, and loses its withdrawn commands.
 */
export class OutgoingWrite {
  /** Number of copies that were released, and are not known to be refused. */
  #underWay = 0
  #positions: Set<number> | undefined
  #isWithdrawn = false

  /** Withdraws the command at a position of the bundle, or else the whole write. Returns false if it may have happened. */
  withdraw (position?: number): boolean {
    if (this.#underWay > 0) return false
    if (position === undefined) this.#isWithdrawn = true
    else (this.#positions ??= new Set()).add(position)
    return true
  }

  /** Returns what is left of a copy, which must leave in the same turn. Throws if the whole write is withdrawn. */
  release (write: PendingWrite): PendingWrite {
    if (this.#isWithdrawn) throw new Error('The write was withdrawn before it was sent')
    this.#underWay++
    const positions = this.#positions
    if (positions === undefined) return write
    const refused = new Set(write.refused.map(({ position }) => position))
    let position = -1
    return write.replace(() => {
      for (position++; refused.has(position);) position++
      return positions.has(position) ? NOTHING : undefined
    })
  }

  /** Call it with the error of each copy that was released. */
  failed (error: unknown): void { if (error instanceof RaftMeshError && error.outcome === 'refused') this.#underWay-- }

  /** Sends a copy to a peer. It is released at once, unless the port can tell when its stream gets it. */
  send (port: CommandPort, peer: PeerId, body: RequestBody, options: SendOptions): Promise<Response> {
    let isReleased = false
    const release = (whole: RequestBody): RequestBody => {
      const propose = whole.propose as NonNullable<RequestBody['propose']>
      const { bytes: command } = this.release(PendingWrite.of(propose.command))
      isReleased = true
      return command === propose.command ? whole : { ...whole, propose: { ...propose, command } }
    }
    const sent = port.callsRelease === true ? port.request(peer, body, { ...options, release }) : port.request(peer, release(body), options)
    sent.catch((error: unknown) => { if (isReleased) this.failed(error) })
    return sent
  }

  /** Withdraws a write that has failed. Returns the error for its caller, which is a refusal if no copy is under way. */
  giveUp (error: unknown, namespace: string, signal: AbortSignal | undefined, whyUnserved: () => string): unknown {
    if (!this.withdraw() || !(error instanceof UnknownOutcomeError)) return error
    if (signal?.aborted === true) return signal.reason
    const why = whyUnserved()
    return new UnavailableError(`A write in ${namespace} could not be sent in time, nothing was written: ${why === '' ? 'try again' : why}`)
  }
}
