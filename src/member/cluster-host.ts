import type { LeaveOptions as CheckedLeaveOptions } from '../requests/member/leaving.js'
import type { ProcedureOptions } from '../requests/member/procedures.js'
import type { MemberParts } from '../requests/member/member-parts.js'
import type { OpenGroup } from './open-group.js'
import type { SetAside } from '../storage/index.js'
import type { AbortOptions } from '../base/async/signals.js'

/** The member behind the handle: its parts, its storage and the end of its life. */
export interface ClusterHost extends MemberParts {
  readonly setAside: readonly SetAside[] | undefined
  readonly openGroup: OpenGroup | undefined
  /** Number of repairs since `join`. */
  readonly repairs: number
  /** See `JoinerPorts.wish`. */
  isWanted: boolean
  dropSetAside: (incarnation?: string) => Promise<void>
  leave: (options: CheckedLeaveOptions) => Promise<void>
  destroy: (options: ProcedureOptions) => Promise<void>
  transfer: (to: string | undefined, options: ProcedureOptions) => Promise<void>
  close: (options?: AbortOptions) => Promise<void>
}
