import { MalformedFrameError } from '../../errors.js'

/** A sealed box names a key that this node has, but cannot be opened with it, or is repeated or out of order. Its stream must be closed. */
export class BrokenSealError extends MalformedFrameError { static override readonly name: string = 'MalformedFrameError' }

export { RequestLostError, UnreachableError } from '../../base/request-errors.js'
