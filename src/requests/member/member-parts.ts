import type { CatchUpProgress } from '../../base/catch-up-progress.js'
import type { Log } from '../../base/log.js'
import type { LeaderRoute } from './leader-route.js'
import type { MemberAdmin } from './member-admin.js'
import type { MemberReads } from './member-reads.js'
import type { MemberWrites } from './member-writes.js'
import type { CallLeader } from '../protocol/leader-call.js'
import type { MemberView } from '../../member/context/member-state.js'
import type { Membership } from '../../member/membership/membership.js'
import type { NamespaceFormation } from '../../member/membership/namespace-formation.js'
import type { NamespacePeers } from '../../member/membership/namespace-peers.js'
import type { Access } from '../../access/access.js'
import type { SnapshotReads } from './snapshot-reads.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { LocalKv } from '../../kv/local/local-kv.js'
import type { MemberQueries } from '../../kv/local/member-queries.js'
import type { CronWorkerPresence } from '../../kv/leader/cron-worker-presence.js'
import type { GuestClient, NodeContext } from '../../member/context/node-context.js'
import type { AtRest } from '../../storage/index.js'

/**
 * The parts of a member that carry out calls. `Cluster` uses them for the program on this node, and command-handlers.ts for other peers.
 * NamespaceHost creates the parts and connects them.
 */
export interface MemberParts {
  /** Says what this member lacks since it has opened its group. Undefined once it has caught up. */
  readonly whyBehind: string | undefined
  /** See `ClusterStats.catchUp`. */
  readonly catchUp: CatchUpProgress | undefined
  readonly node: NodeContext
  readonly options: ResolvedJoinOptions
  readonly log: Log
  readonly member: MemberView
  readonly route: LeaderRoute
  readonly access: Access
  readonly peers: NamespacePeers
  readonly formation: NamespaceFormation
  /** Undefined while no group is open. */
  readonly membership: Membership | undefined
  readonly callLeader: CallLeader
  readonly writes: MemberWrites
  readonly reads: MemberReads
  readonly admin: MemberAdmin
  readonly queries: MemberQueries
  readonly kv: LocalKv
  /** Exists if the program has a state machine of its own. */
  readonly machineKind: { readonly kind: string | undefined, checkCommand: (command: Uint8Array) => void } | undefined
  readonly workers: CronWorkerPresence
  readonly snapshots: SnapshotReads
  /** State of the encryption of this member's disk. Undefined until its storage is open. */
  readonly atRest: AtRest | undefined
  /** A client of the members, for use while this node is not one. */
  readonly guest: GuestClient
  readonly servingGroup: string | undefined
}
