import { UnknownOutcomeError } from '../../errors.js'
import { encodeKvCommand } from '../../machine/index.js'
import { ChangeFeed } from './change-feed.js'
import { HistoryKeeper } from '../leader/history-keeper.js'
import { LeaseKeeper } from '../leader/lease-keeper.js'
import { LiveTopics } from '../leader/live.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Clock } from '../../base/async/clock.js'
import type { GroupHandle } from '../../engine/loop/types.js'
import type { KvState } from '../../machine/types.js'

export interface KvServicesInit {
  readonly namespace: string
  readonly group: GroupHandle
  readonly state: KvState
  readonly clock: Clock
  readonly options: Pick<ResolvedJoinOptions, 'timings' | 'history'>
  readonly log: (format: string, ...args: unknown[]) => void
}

/** The services that only the leader provides. */
interface LeaderServices { readonly leases: LeaseKeeper, readonly live: LiveTopics, readonly history: HistoryKeeper }

/** The services for the KV of one open group on this member: the watches, and on the leader also leases, topics and history. */
export class KvServices {
  readonly feed: ChangeFeed
  /** Created when this member first leads. */
  #leader: LeaderServices | undefined

  constructor (private readonly init: KvServicesInit) { this.feed = new ChangeFeed(init.state) }

  get atLeader (): LeaderServices { return this.#leader ??= leaderServices(this.init) }

  /** `term`: the term in which this member leads. Undefined: it does not. */
  lead (term: number | undefined): void {
    if (term === undefined && this.#leader === undefined) return
    const { leases, live, history } = this.atLeader
    leases.update(term !== undefined)
    live.lead(term)
    history.update(term !== undefined)
  }

  close (): void {
    this.#leader?.leases.close()
    this.#leader?.live.close()
    this.#leader?.history.close()
    this.feed.close()
  }
}

function leaderServices ({ namespace, group, state, clock, options, log }: KvServicesInit): LeaderServices {
  const propose = async (command: Uint8Array): Promise<{ result: Uint8Array }> => {
    const [done] = await group.propose([command])
    if (done === undefined) throw new UnknownOutcomeError('The engine answered a proposal with nothing')
    return done
  }
  const leads = (): number | undefined => {
    if (group.failure !== undefined) return undefined
    const { role, term } = group.status()
    return role === 'leader' ? term : undefined
  }
  return {
    live: new LiveTopics(namespace, clock),
    leases: new LeaseKeeper({
      namespace, state, clock, log,
      heartbeatMs: options.timings.heartbeatMs,
      group: { leads, propose, readIndex: async () => await group.readIndex() }
    }),
    history: new HistoryKeeper({
      state, clock, log,
      policy: options.history,
      compact: async revision => { await propose(encodeKvCommand({ type: 'compact', revision })) }
    })
  }
}
