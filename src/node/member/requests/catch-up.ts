import type { MemberState } from '../member-state.js'
import type { GroupHandle } from '../../../engine/index.js'

/** Tells whether this member is so far behind a working leader that the leader should serve its reads. */
export class CatchUp {
  /** The log index that an overdue read was waiting for. */
  #goal: { readonly group: GroupHandle, readonly index: number } | undefined

  constructor (private readonly member: Pick<MemberState, 'group' | 'leader' | 'leading' | 'state'>) {}

  get isBehind (): boolean {
    const { group, leader, leading, state } = this.member
    if (leading || leader === undefined) return false
    // A new member learns of its own admission last, after the snapshot and the log before it.
    if (state === 'joining') return true
    const goal = this.#goal
    if (goal === undefined) return false
    if (goal.group === group && group.status().applied < goal.index) return true
    this.#goal = undefined
    return false
  }

  /** Call this when a read has waited for long. This member is behind if a leader has confirmed more than it has applied. */
  readIsOverdue (): void {
    const { group } = this.member
    if (group !== undefined) this.#goal = { group, index: group.confirmedReadIndex }
  }
}
