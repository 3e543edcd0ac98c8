import { MalformedFrameError, RaftMeshError, UnavailableError } from '../../errors.js'
import type { Outcome } from '../../errors.js'

/**
 * A request got no response, because its stream ended or its caller aborted. In the second case, `cause` is the signal's reason.
 *
 * `sent` is false if the request never left this node. Then it is safe to send it again. If it is true, a write may have happened.
 */
export class RequestLostError extends RaftMeshError {
  static override readonly name: string = 'RequestLostError'
  override readonly outcome: Outcome
  constructor (message: string, readonly sent: boolean, options?: ErrorOptions) {
    super(message, options)
    this.outcome = sent ? 'unknown' : 'refused'
  }
}

/** A sealed box names a key that this node has, but cannot be opened with it, or is repeated or out of order. Its stream must be closed. */
export class BrokenSealError extends MalformedFrameError { static override readonly name: string = 'MalformedFrameError' }

/** No stream to the peer could be opened. Unlike a plain UnavailableError, it is no response of the peer. */
export class UnreachableError extends UnavailableError { static override readonly name: string = 'UnavailableError' }
