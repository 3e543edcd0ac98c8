import type { ClientGroup } from './client-group.js'
import type { ClientRouting } from './client-routing.js'
import type { ResolvedClientOptions } from '../../api/options.js'
import type { Clock } from '../../base/async/clock.js'
import type { LoadCounters } from '../../scheduling/work-queue.js'
import type { Log } from '../../base/log.js'
import type { OutageNotice } from '../../base/outage-notice.js'
import type { BacklogContext } from '../handle/backlog.js'
import type { FormingNotice } from '../../mesh/peers/forming-notice.js'
import type { CurrentGroup } from '../../mesh/peers/own-join.js'
import type { CommandPort } from '../protocol/requests.js'
import type { RunningWork } from '../../recipes/shared/running-work.js'
import type { Join } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Finds peers that may serve a client's namespace, and adds them to the client's routing. */
export interface PeerFinder {
  /** Connects to a peer that `via` named, and asks `via` for its address if there is no connection. Resolves with false if that fails. */
  reach: (peer: PeerId, via: PeerId) => Promise<boolean>
  /** Asks a peer for the present members, unless that was done a moment ago. */
  refresh: (via: PeerId) => void
  /** Starts every step of the search that is not running, and tries `wanted`. Called repeatedly while the client has no peer to use. */
  search: (wanted?: PeerId | Multiaddr) => void
  /** Describes how the steps ended, for the error of a search that found no peer. */
  report: () => string
  /** Called before each attempt of a request. */
  used?: () => void
  /** Warns the operator of the node that the client stays apart from another group that it has found. */
  warnOfSplit?: (message: string) => void
  close: () => void
}

export interface ClientInit {
  readonly namespace: string
  readonly options: ResolvedClientOptions
  readonly port: CommandPort
  /** Peer id of this node. */
  readonly self?: string
  /** True: `port` reaches only this node, whichever peer a request is for. */
  readonly isLocal?: boolean
  /** True: the client can use only one node, so it goes wherever that node has gone. */
  readonly followsNode?: boolean
  /** Returns the peers that this node has heard of in the namespace, if it joins that. */
  readonly known?: (() => readonly string[]) | undefined
  readonly clock: Clock
  readonly random: () => number
  /** Returns 16 random hex digits, which nobody can guess. */
  readonly newId: () => string
  /** The work that a shutdown of the node ends. */
  readonly work?: RunningWork | undefined
  readonly isNodeStopping?: () => boolean
  readonly finder: (routing: ClientRouting, group: ClientGroup) => PeerFinder
  /** Cluster id of the group that this client belongs to. Default: that of the first group that it meets. */
  readonly clusterId?: Uint8Array
  /** Returns whether a peer is trusted from the beginning. Default: by the client's options. */
  readonly trusts?: (peer: string) => boolean
  /** Signs this node's own request to join, for `joinVoter`. */
  readonly signJoin: (group: CurrentGroup, incarnation: string | undefined) => Promise<Join>
  readonly log: Log
  /** Counts the calls that wait or are refused because of an overload. */
  readonly counters?: LoadCounters | undefined
  readonly engine?: BacklogContext['engine']
  readonly onClose?: () => void
  /** Makes requests wait for a group that is still forming, and reports that wait. Default: the wait counts towards their timeout. */
  readonly formingNotice?: FormingNotice | undefined
  /** Reports a group that stays out of service. */
  readonly outages?: OutageNotice | undefined
}
