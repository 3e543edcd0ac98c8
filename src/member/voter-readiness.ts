import { Repeater } from '../base/async/repeater.js'
import { withCatchUp } from '../base/catch-up-progress.js'
import { messageOf } from '../errors.js'
import { isMember, isVoter } from '../requests/protocol/group-view.js'
import type { Clock } from '../base/async/clock.js'
import type { CatchUpProgress } from '../base/catch-up-progress.js'
import type { Log } from '../base/log.js'
import type { GroupHandle } from '../engine/index.js'
import type { MemberView } from './context/member-state.js'

export interface VoterReadinessInit {
  readonly group: Pick<GroupHandle, 'confirmLeader' | 'confirmedReadIndex' | 'self' | 'status'>
  readonly member: Pick<MemberView, 'leader' | 'leading'>
  readonly clock: Clock
  readonly log: Log
  /** Returns whether this member wants a vote, and no leader has confirmed that request yet. */
  readonly isUnannounced: () => boolean
  readonly diskFault: () => string | undefined
  readonly progress: () => CatchUpProgress | undefined
  readonly onDone: () => void
}

/** Pause between two looks at the progress, and after a request that has failed, in ms. */
const LOOK_MS = 250
/** A round that took longer is followed by another one, because the group has moved on meanwhile. */
const SLOW_ROUND_MS = 5_000
/** A group may be written to faster than a member catches up, and the member must get ready even then. */
const MAX_ROUNDS = 3
/** Longest wait for a leader to confirm the request for a vote, in ms. It may refuse that for good. */
const ANNOUNCE_MS = 10_000

/**
 * Follows a member that has opened its group until it could take the place of a voter: it has stored and applied everything that was
 * committed, and the leader knows that it wants a vote. A platform ends old nodes as soon as the probes of new ones pass.
 *
 * The goal is a read index. The commit index of a heartbeat would not do, because it never exceeds this member's own log.
 */
export class VoterReadiness {
  readonly #repeater: Repeater
  #goal: { readonly index: number, readonly setAt: number } | undefined
  #rounds = 0
  #reachedAt: number | undefined

  constructor (private readonly init: VoterReadinessInit) {
    this.#repeater = new Repeater(init.clock, async () => await this.#step(), error => {
      init.log('no leader has confirmed how far this member has to catch up: %s', messageOf(error))
    }, LOOK_MS)
  }

  /** Call it when the leader or the configuration has changed. */
  changed (): void { this.#repeater.kick() }

  close (): void { void this.#repeater.stop() }

  /** Says what this member still lacks. If that is nothing, it calls `onDone`. */
  whyBehind (): string | undefined {
    const missing = this.init.member.leading ? undefined : this.#missingEntries() ?? this.#missingRequest()
    if (missing === undefined) this.init.onDone()
    return missing
  }

  #missingEntries (): string | undefined {
    const { group, clock, diskFault, progress } = this.init
    const goal = this.#goal
    if (goal === undefined) return withCatchUp('the leader has not confirmed yet that this node has caught up', progress())
    if (this.#reachedAt !== undefined) return undefined
    const { applied, storedIndex } = group.status()
    const have = Math.min(applied, storedIndex)
    if (have < goal.index) {
      const [fault, now] = [diskFault(), progress()]
      const why = now === undefined || now.phase === 'applying'
        ? `this node is catching up, and has ${have} of ${goal.index} log entries`
        : withCatchUp('this node is catching up', now)
      return fault === undefined ? why : `${why}: its disk is ${fault}`
    }
    if (clock.now() - goal.setAt > SLOW_ROUND_MS && ++this.#rounds < MAX_ROUNDS) this.#goal = undefined
    else this.#reachedAt = clock.now()
    return this.#missingEntries()
  }

  #missingRequest (): string | undefined {
    const { group, clock, isUnannounced } = this.init
    const isWaiting = isUnannounced() && !isVoter(group.status().configuration, group.self)
    return isWaiting && clock.now() < (this.#reachedAt ?? 0) + ANNOUNCE_MS ? 'this node is asking the leader for a vote' : undefined
  }

  async #step (): Promise<number> {
    const { group, member, clock } = this.init
    if (this.whyBehind() === undefined) return Infinity
    if (member.leader === undefined || !isMember(group.status().configuration, group.self)) return Infinity
    if (this.#goal !== undefined) return LOOK_MS
    await group.confirmLeader()
    this.#goal = { index: group.confirmedReadIndex, setAt: clock.now() }
    return 0
  }
}
