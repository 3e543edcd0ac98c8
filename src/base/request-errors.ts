/** Errors on the path of a request that are no part of the API. A subclass has the name of the public class that it extends. */
import { ClosedError, InvalidArgumentError, NoLeaderError, RaftMeshError, UnavailableError } from '../errors.js'
import type { Outcome } from '../errors.js'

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

/** A key or a token is undefined, or a namespace lacks the key that it needs on this node. */
export class MissingKeyError extends InvalidArgumentError { static override readonly name: string = 'InvalidArgumentError' }

/** No stream to the peer could be opened. Unlike a plain UnavailableError, it is no response of the peer. */
export class UnreachableError extends UnavailableError { static override readonly name: string = 'UnavailableError' }

/** No peer is known that may serve the namespace, or all of them failed a moment ago. */
export class NoPeerError extends UnavailableError { static override readonly name: string = 'UnavailableError' }

/** This member hears no leader. Another member must serve the request, so it must not be repeated here. */
export class CutOffError extends NoLeaderError { static override readonly name: string = 'NoLeaderError' }

/** This node is not a member now. The other members must serve the request. */
export class NotMemberError extends NoLeaderError { static override readonly name: string = 'NoLeaderError' }

/**
 * The caller's own handle is closed. A plain ClosedError comes from a peer that is closing, and another peer can then serve the request.
 */
export class HandleClosedError extends ClosedError { static override readonly name: string = 'ClosedError' }

/** Ends the message of a client or pool that its node has closed. The usual cause is a forgotten `await`. */
export const NODE_HAS_STOPPED = 'its node has stopped: await all calls before stop() or shutdown(), or use another node'
