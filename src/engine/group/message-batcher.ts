import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { Commit, MemberId, Message } from '../../raft/types.js'
import type { Network } from '../../wire/link/types.js'

export interface MessageBatcherInit {
  readonly network: Network
  readonly clock: Clock
  readonly clusterId: Uint8Array
  readonly self: MemberId
  /** Longest time that a new commit index waits for another message to leave with, in ms. */
  readonly commitDelayMs: number
  /** Whether the group becomes quiet soon after a write if nothing follows it. */
  readonly isSeldomUsed: () => boolean
  /**
   * Called when a `commit` message of such a group has waited that long and no newer one has followed. Returns whether the group becomes
   * quiet now. The message that tells the followers so also has the commit index.
   */
  readonly becomeQuiet: () => boolean
  /** Returns the fingerprint that leaves with each frame. */
  readonly fingerprint?: (() => Fingerprint | undefined) | undefined
}

/** How many times longer a commit index waits at most if the group could soon become quiet. */
const QUIET_TRIES = 4

/**
 * Gathers the messages of a group in a turn into one frame for each member. Messages to one member stay in order,
 * except for `commit` messages.
 *
 * A `commit` message, which tells a follower the new commit index, is held back for a moment. Under load, the next append follows within a
 * few ms and carries the same index, which saves a third of all frames. The delay hurts no one: the reply to a follower's read takes the
 * message along.
 */
export class MessageBatcher {
  readonly #init: MessageBatcherInit
  readonly #byMember = new LazyMap<MemberId, Message[]>()
  readonly #heldCommits = new LazyMap<MemberId, Commit>()
  /** The newest commit index that was held back, and since when. */
  #commit = 0
  #commitAt = 0
  /** Since when messages have been held back without a break. */
  #heldSince = 0
  #tries = 0
  #timer: Timer | undefined

  constructor (init: MessageBatcherInit) {
    this.#init = init
  }

  get isEmpty (): boolean { return this.#byMember.size === 0 && this.#heldCommits.size === 0 }

  push (message: Message): void {
    if (message.type === 'commit') {
      const { clock, commitDelayMs } = this.#init
      if (this.#heldCommits.size === 0) this.#heldSince = clock.now()
      this.#heldCommits.set(message.to, message)
      if (message.commit > this.#commit) {
        this.#commit = message.commit
        this.#commitAt = clock.now()
        this.#tries = 0
      }
      this.#timer ??= clock.setTimer(commitDelayMs, () => { this.#due() })
      return
    }
    const held = this.#heldCommits.get(message.to)
    if (held !== undefined) {
      this.#heldCommits.delete(message.to)
      const carriesCommit = 'commit' in message && message.commit >= held.commit
      if (!carriesCommit) this.#add(held)
    }
    this.#add(message)
  }

  /** Lets the `commit` messages that are held back leave with the next flush. */
  release (): void {
    for (const commit of this.#heldCommits.values()) this.#add(commit)
    this.#heldCommits.clear()
  }

  flush (): void {
    if (this.#byMember.size === 0) return
    const { network, clusterId, self } = this.#init
    const fingerprint = this.#init.fingerprint?.()
    for (const [to, messages] of this.#byMember) network.send({ clusterId, from: self, to, messages, fingerprint })
    this.#byMember.clear()
  }

  stop (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#heldCommits.clear()
    this.#byMember.clear()
  }

  #due (): void {
    const { clock, commitDelayMs, isSeldomUsed, becomeQuiet } = this.#init
    this.#timer = undefined
    // The timer may have been set for messages that an append has replaced since. The present ones get their full time.
    const left = this.#heldSince + commitDelayMs - clock.now()
    if (left >= 1 && this.#heldCommits.size > 0) {
      this.#timer = clock.setTimer(left, () => { this.#due() })
      return
    }
    if (clock.now() - this.#commitAt >= commitDelayMs && isSeldomUsed()) {
      if (becomeQuiet()) {
        // The messages that make the others quiet carry the index. A member that has just died needs none.
        this.#heldCommits.clear()
        return
      }
      // Mostly, only the last follower's acknowledgement is missing.
      if (++this.#tries < QUIET_TRIES && this.#heldCommits.size > 0) {
        this.#timer = clock.setTimer(commitDelayMs, () => { this.#due() })
        return
      }
    }
    this.release()
    this.flush()
  }

  #add (message: Message): void {
    const messages = this.#byMember.get(message.to)
    if (messages === undefined) this.#byMember.set(message.to, [message])
    else messages.push(message)
  }
}
