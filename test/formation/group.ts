import { emptyRecord } from '../../src/formation/pure/group-record.js'
import type { Configuration, MemberChange, ProgressView, RaftStatus } from '../../src/raft/types.js'
import type { GroupRecord } from '../../src/formation/pure/group-record.js'
import type { StewardPorts } from '../../src/formation/steward.js'
import type { StewardGroup } from '../../src/formation/types.js'

/** The state of a group as the steward sees it. The first voter is the leader. */
export interface GroupShape {
  voters: string[]
  learners?: string[]
  outgoing?: string[]
  silent?: string[]
  /** Members that are not silent, but have yet to answer this leader. */
  unheard?: string[]
  commit?: number
  match?: Record<string, number>
  state?: Record<string, ProgressView['state']>
  pending?: boolean
  role?: RaftStatus['role']
  termCommitted?: boolean
  quiesced?: boolean
  transferTarget?: string
  configurationIndex?: number
  /** The last committed configuration, if `pending` is true. */
  committed?: Configuration
  committedConfigurationIndex?: number
  leader?: string
  policy?: string
  commandSet?: number
}

export function statusOf (shape: GroupShape): RaftStatus {
  const commit = shape.commit ?? 10
  const { voters, learners = [], outgoing = [] } = shape
  const id = voters[0]
  const members = [...new Set([...voters, ...outgoing, ...learners])]
  const configuration = { voters, outgoing, learners, learnersNext: [], ...(shape.policy === undefined ? {} : { policy: shape.policy }), commandSet: shape.commandSet }
  return {
    id,
    role: shape.role ?? 'leader',
    term: 2,
    leader: 'leader' in shape ? shape.leader : id,
    commit,
    handedOut: commit,
    applied: commit,
    firstIndex: 1,
    lastIndex: commit,
    storedIndex: commit,
    configuration,
    committedConfiguration: shape.committed ?? configuration,
    configurationIndex: shape.configurationIndex ?? 1,
    configurationPending: shape.pending ?? false,
    committedConfigurationIndex: shape.pending === true ? shape.committedConfigurationIndex ?? 0 : shape.configurationIndex ?? 1,
    lastTerm: 2,
    transferTarget: shape.transferTarget,
    quiesced: shape.quiesced ?? false,
    uncommittedBytes: 0,
    progress: members.map(member => ({
      member, state: shape.state?.[member] ?? 'replicate', match: shape.match?.[member] ?? commit, next: commit + 1,
      isPresumed: shape.unheard?.includes(member) === true,
      recentlyActive: shape.silent?.includes(member) !== true, inflight: 0, learner: learners.includes(member), answered: [...shape.silent ?? [], ...shape.unheard ?? []].includes(member) ? 0 : 1
    })),
    round: 0,
    termCommitted: shape.termCommitted ?? true
  }
}

/** A group whose changes commit when the test decides. */
export class FakeGroup implements StewardGroup {
  readonly changes: string[][] = []
  readonly expected: Array<number | undefined> = []
  readonly calls: Array<{ apply: () => void, fail: (error: Error) => void }> = []
  /** If true, changes commit at once. */
  instant = true

  constructor (public shape: GroupShape) {}

  get self (): string { return this.shape.voters[0] }
  status (): RaftStatus { return statusOf(this.shape) }

  async liveMembers (): Promise<ReadonlySet<string>> {
    return new Set(this.status().progress.filter(({ recentlyActive }) => recentlyActive).map(({ member }) => member))
  }

  async changeMembers (changes: readonly MemberChange[], options: { signal?: AbortSignal, expectedIndex?: number, policy?: string } = {}): Promise<number> {
    this.expected.push(options.expectedIndex)
    this.changes.push(changes.map(({ op, member }) => `${op} ${member}`))
    await new Promise<void>((resolve, reject) => {
      const call = { apply: () => { this.#apply(changes, options.policy); resolve() }, fail: reject }
      options.signal?.addEventListener('abort', () => { reject(options.signal!.reason as Error) })
      this.calls.push(call)
      if (this.instant) call.apply()
    })
    return this.shape.configurationIndex ?? 1
  }

  #apply (changes: readonly MemberChange[], policy = this.shape.policy): void {
    let { voters, learners = [] } = this.shape
    for (const { op, member } of changes) {
      voters = voters.filter(other => other !== member)
      learners = learners.filter(other => other !== member)
      if (op === 'add-voter') voters.push(member)
      if (op === 'add-learner') learners.push(member)
    }
    this.shape = { ...this.shape, voters, learners, policy, configurationIndex: (this.shape.configurationIndex ?? 1) + 1 }
  }
}

/** Stores the record as JSON instead of a complete policy. */
export const records: StewardPorts['records'] = {
  read: ({ policy }) => policy === undefined ? emptyRecord : JSON.parse(policy) as GroupRecord,
  write: (_configuration, record) => JSON.stringify(record)
}
