import { messageOf } from '../../errors.js'
import { OutgoingStream } from './outgoing-stream.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { MemberId } from '../../raft/types.js'
import type { OutgoingStreamInit } from './outgoing-stream.js'

/** The parts of the engine that {@link MemberStreams} uses. */
export interface StreamHost {
  readonly clock: Clock
  readonly log: Log
  readonly random: () => number
  /** See `OutgoingStreamInit.keeping`. */
  readonly keepingStreams: Set<OutgoingStream>
}

/** The streams that one group sends or may resume. A member has at most one. So has a backup, under a name of its own. */
export class MemberStreams {
  readonly #streams = new Map<MemberId, OutgoingStream>()
  #viewsClosed = Promise.resolve()

  constructor (private readonly host: StreamHost, private readonly namespace: string) {}

  get isEmpty (): boolean { return this.#streams.size === 0 }

  get (member: MemberId): OutgoingStream | undefined { return this.#streams.get(member) }

  /** Opens a stream, and closes the member's earlier one. */
  open (member: MemberId, init: Pick<OutgoingStreamInit, 'meta' | 'view' | 'check'>): OutgoingStream {
    const { clock, log, keepingStreams: keeping } = this.host
    const onEnd = (closing: Promise<void>): void => {
      this.#streams.delete(member)
      const earlier = this.#viewsClosed
      this.#viewsClosed = closing.catch((error: unknown) => {
        log.error('cannot close a view of %s: %s', this.namespace, messageOf(error))
      }).then(() => earlier)
    }
    const id = Math.floor(this.host.random() * Number.MAX_SAFE_INTEGER).toString(16).padStart(16, '0')
    const stream = new OutgoingStream({ ...init, clock, keeping, id, onEnd })
    this.#streams.get(member)?.close()
    this.#streams.set(member, stream)
    return stream
  }

  /** Closes the streams whose index `isChosen` accepts. Resolves when the views of all ended streams are closed. */
  async close (isChosen: (index: number) => boolean = () => true, reason?: Error): Promise<void> {
    for (const stream of this.#streams.values()) if (isChosen(stream.manifest.meta.index)) stream.close(reason)
    await this.#viewsClosed
  }
}
