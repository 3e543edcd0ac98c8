import type { Configuration, MemberId, Message, ReadIndexReply } from '../../../src/raft/types.js'
import { Oracle } from '../oracle.js'
import type { NodeView, Read } from '../oracle.js'

interface Answer { readonly at: number, readonly roundBeganAt: number }

/** One term of a leader, reconstructed from its messages. */
class Leadership {
  /** The start of each round of heartbeats. */
  readonly rounds = new Map<number, number>()
  /** The configuration at the start of each round. */
  readonly configurations: Array<{ at: number, configuration: Configuration }> = []
  /** The last response of each member. */
  readonly answers = new Map<MemberId, Answer>()
  /** When the leader first told another member to campaign. That message may arrive at any later time, so no lease holds after it. */
  yieldedAt = Infinity
}

/**
 * A read is answered after a quorum has confirmed the leader since the read began (Ongaro §6.4), or during a lease that began with a round
 * that a quorum answered (§6.4.1). A member that forwards reads confirms the leader by its request, but only for these reads. This check
 * needs no second leader to find a mistake.
 */
export class ConfirmedReads extends Oracle {
  readonly name = 'confirmed reads'
  private readonly leaderships = new Map<string, Leadership>()
  /** The term of each read that began on a leader. */
  private readonly ledIn = new WeakMap<Read, number>()
  /** When each request for a read index first left, by sender and context. */
  private readonly requests = new Map<string, number>()
  /** For each member, when the newest of its requests left that a leader has confirmed. */
  private readonly granted = new Map<MemberId, number>()

  override sent (node: NodeView, message: Message): void {
    const { now } = this.world
    const { to, term } = message
    switch (message.type) {
      case 'heartbeat': {
        const { rounds, configurations } = this.leadershipOf(node.id, term)
        if (rounds.has(message.read)) break
        rounds.set(message.read, now)
        configurations.push(...node.image.configurations().slice(-1).map(({ configuration }) => ({ at: now, configuration })))
        break
      }
      case 'heartbeat-reply': {
        if (message.read === 0) break
        const { rounds, answers } = this.leadershipOf(to, term)
        const roundBeganAt = Math.max(answers.get(node.id)?.roundBeganAt ?? -Infinity, rounds.get(message.read) ?? -Infinity)
        answers.set(node.id, { at: now, roundBeganAt })
        break
      }
      case 'timeout-now': {
        const leadership = this.leadershipOf(node.id, term)
        leadership.yieldedAt = Math.min(leadership.yieldedAt, now)
        break
      }
      case 'read-index': {
        const request = `${node.id} ${message.context}`
        if (!this.requests.has(request)) this.requests.set(request, now)
        break
      }
      case 'read-index-reply':
        if (!message.refused) this.checkReply(node, message)
        break
      default:
    }
  }

  override readBegan (node: NodeView, read: Read): void {
    if (node.raft.role === 'leader') this.ledIn.set(read, node.raft.term)
  }

  override readAnswered (node: NodeView, read: Read, index: number | undefined): void {
    if (index === undefined) return
    const term = this.ledIn.get(read)
    if (term !== undefined) this.checkOwnRead(node, term, read)
    else if ((this.granted.get(node.id) ?? -Infinity) < read.beganAt) {
      this.fail(`${node.id} answers a read that began at ${read.beganAt}, and no leader has confirmed a request that left since`)
    }
  }

  private checkOwnRead (leader: NodeView, term: number, { lease, beganAt }: Read): void {
    const { answers, configurations, yieldedAt } = this.leadershipOf(leader.id, term)
    const leaseMs = lease && beganAt <= yieldedAt ? this.world.leaseMs : undefined
    const confirms = (id: MemberId): boolean => {
      const answer = answers.get(id)
      return answer !== undefined && (answer.at >= beganAt || (leaseMs !== undefined && answer.roundBeganAt + leaseMs > beganAt))
    }
    if (hasQuorum(leader, confirms)) return
    // A lease outlasts changes of the members. Each was committed by a majority that heard the leader later, and so refuses votes for longer.
    const during = configurations.filter(({ at }) => leaseMs !== undefined && at + leaseMs > beganAt)
    if (during.some(({ configuration }) => majorities(configuration, id => id === leader.id || confirms(id)))) return
    this.fail(`${leader.id}, leader of term ${term}, answers a ${lease ? 'lease ' : ''}read that began at ${beganAt}, ` +
      'and no quorum has confirmed that it still led')
  }

  private checkReply (leader: NodeView, { to, term, context }: ReadIndexReply): void {
    const leftAt = this.requests.get(`${to} ${context}`) ?? this.fail(`${leader.id} replies to a request that ${to} has not sent`)
    const { answers } = this.leadershipOf(leader.id, term)
    if (!hasQuorum(leader, id => id === to || (answers.get(id)?.at ?? -Infinity) >= leftAt)) {
      this.fail(`${leader.id}, leader of term ${term}, gives a read index for the request of ${to} that left at ${leftAt}, ` +
        'and no quorum has confirmed that it still led')
    }
    this.granted.set(to, Math.max(this.granted.get(to) ?? -Infinity, leftAt))
  }

  private leadershipOf (leader: MemberId, term: number): Leadership {
    const key = `${leader} ${term}`
    let leadership = this.leaderships.get(key)
    if (leadership === undefined) this.leaderships.set(key, leadership = new Leadership())
    return leadership
  }
}

function hasQuorum (leader: NodeView, confirms: (id: MemberId) => boolean): boolean {
  // A membership change may have come between the confirmation and the answer.
  const last = leader.image.configurations().slice(-2)
  return last.some(({ configuration }) => majorities(configuration, id => id === leader.id || confirms(id)))
}

function majorities ({ voters, outgoing }: Configuration, has: (id: MemberId) => boolean): boolean {
  return [voters, outgoing].every(half => half.length === 0 || half.filter(has).length > half.length / 2)
}
