import { Backoff } from '../../base/async/backoff.js'
import { Repeater } from '../../base/async/repeater.js'
import { COMMAND_SET, commandSetOf } from '../../base/command-set.js'
import { MembershipError, messageOf } from '../../errors.js'
import { incarnationOf, peerOf } from '../../wire/index.js'
import { allMembers, isMember } from '../../requests/protocol/group-view.js'
import { outdatedError } from '../../requests/protocol/outdated.js'
import type { MemberView } from '../context/member-state.js'
import type { Log } from '../../base/log.js'
import type { Clock } from '../../base/async/clock.js'
import type { GroupHandle } from '../../engine/index.js'
import type { Configuration, MemberId } from '../../raft/types.js'

export interface CommandSetsInit {
  readonly group: Pick<GroupHandle, 'changeMembers' | 'closed' | 'namespace' | 'self' | 'status'>
  readonly member: Pick<MemberView, 'configurationSettled' | 'leading'>
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  /** The newest command set that this member knows. */
  readonly commandSet: number
  /** Tells the leader which command set this member knows. */
  readonly tell: (leader: string, known: { incarnation: string, commandSet: number }) => Promise<unknown>
  /** Returns how long to wait before the change, in ms. Most groups of a node can make it at the same time. */
  readonly takeTurn: () => number
}

/** The attempts to tell the leader of one term. `dueAt`: time of the next one, or Infinity once the leader has confirmed one. */
interface Telling { readonly term: number, readonly backoff: Backoff, dueAt: number }

const RETRY = { minMs: 500, maxMs: 60_000 }

/**
 * Moves a group to a newer command set once all its members know that. Each member tells the leader what it knows, and the leader requires
 * the set by a change of the configuration. So no member can join in between. A member that has said nothing counts as old.
 *
 * It is needed only while the group's command set is older than this version's.
 */
export class CommandSets {
  /** The sets that members have told. A member that goes back to an older version afterwards stops when the set is required. */
  readonly #known = new Map<MemberId, number>()
  readonly #repeater: Repeater
  readonly #backoff: Backoff
  #telling: Telling | undefined
  /** Time of this group's turn for the change. */
  #raiseAt: number | undefined
  /** The change that is under way. All callers share it, because a second one would be refused. */
  #raising: Promise<void> | undefined
  #isComplete = false

  constructor (private readonly init: CommandSetsInit) {
    this.#known.set(init.group.self, init.commandSet)
    this.#backoff = new Backoff(RETRY, init.random)
    this.#repeater = new Repeater(init.clock, async () => await this.#step(), error => { init.log.error('%e', error) })
  }

  /** The command set of the newest configuration. An entry that this leader appends now commits only after that configuration. */
  get current (): number { return commandSetOf(this.init.group.status().configuration) }

  /** Whether the group has the newest command set for good. */
  get isComplete (): boolean { return this.#isComplete ||= commandSetOf(this.init.group.status().committedConfiguration) >= COMMAND_SET }

  /** Call it when the leader or the configuration has changed. */
  changed (): void { this.#repeater.kick() }

  /** @throws MembershipError if the sender is not a member */
  heard (member: MemberId, commandSet: number): void {
    const { group } = this.init
    const { configuration } = group.status()
    if (!isMember(configuration, member)) throw new MembershipError(`${member} is no member of ${group.namespace} here: try again later`)
    for (const other of this.#known.keys()) if (other !== group.self && !isMember(configuration, other)) this.#known.delete(other)
    this.#known.set(member, commandSet)
    this.changed()
  }

  /** Returns the peer ids of the members that have not told this one that they know the command set. */
  lacking (commandSet: number, configuration = this.init.group.status().configuration): string[] {
    return allMembers(configuration).filter(member => this.#setOf(member, configuration) < commandSet).map(peerOf)
  }

  /**
   * Resolves once the group requires the command set, without waiting for its turn. This member must lead. `feature` names what needs it.
   *
   * @throws MembershipError with the members that hold it up
   */
  async require (commandSet: number, feature: string): Promise<void> {
    if (this.current < commandSet && this.lacking(commandSet).length === 0) await this.#raise()
    if (this.current < commandSet) throw outdatedError(feature, this.init.group.namespace, this.lacking(commandSet))
  }

  /** Does not wait for a request or a change that is under way. Those end with the group. */
  close (): void { void this.#repeater.stop() }

  /** Resolves with the time until the next step, in ms. */
  async #step (): Promise<number> {
    const { group, member, clock, log, takeTurn } = this.init
    const { configuration, leader, term } = group.status()
    // A leader forgets what a member has told once that is removed. And the pauses of an outage must not last beyond it.
    if (!isMember(configuration, group.self) || (leader === undefined && this.#telling?.dueAt !== Infinity)) this.#telling = undefined
    if (commandSetOf(configuration) >= COMMAND_SET || leader === undefined || group.closed) return Infinity
    if (leader !== group.self) return isMember(configuration, group.self) ? this.#keepTelling(peerOf(leader), term) : Infinity
    try {
      if (member.leading && this.#commonSet(configuration) > commandSetOf(configuration)) {
        this.#raiseAt ??= clock.now() + takeTurn()
        if (this.#raiseAt > clock.now()) return this.#raiseAt - clock.now()
        await this.#raise()
      }
      this.#backoff.reset()
      return Infinity
    } catch (error) {
      log('the group does not have the newest command set yet: %s', messageOf(error))
      return this.#backoff.next()
    }
  }

  /**
   * Tells the leader until it has confirmed that, and returns the time until the next attempt, in ms. No attempt waits for the one before:
   * a lost request ends only with its timeout, and the group would refuse new features until then.
   */
  #keepTelling (leader: string, term: number): number {
    const { clock, random } = this.init
    if (this.#telling?.term !== term) this.#telling = { term, backoff: new Backoff(RETRY, random), dueAt: -Infinity }
    const telling = this.#telling
    if (telling.dueAt <= clock.now()) {
      telling.dueAt = clock.now() + telling.backoff.next()
      void this.#tell(leader, telling)
    }
    return telling.dueAt - clock.now()
  }

  async #tell (leader: string, telling: Telling): Promise<void> {
    const { group, commandSet, log, tell } = this.init
    try {
      await tell(leader, { incarnation: incarnationOf(group.self), commandSet })
    } catch (error) {
      log('the leader does not know the command set of this member yet: %s', messageOf(error))
      return
    }
    telling.dueAt = Infinity
    this.changed()
  }

  /** Requires the newest command set that all members know. */
  async #raise (): Promise<void> { await (this.#raising ??= this.#change().finally(() => { this.#raising = undefined })) }

  async #change (): Promise<void> {
    const { group, member } = this.init
    await member.configurationSettled()
    const { configuration, configurationIndex } = group.status()
    const commandSet = this.#commonSet(configuration)
    if (commandSet <= commandSetOf(configuration)) return
    await group.changeMembers([], { expectedIndex: configurationIndex, commandSet })
  }

  #commonSet (configuration: Configuration): number {
    return Math.min(COMMAND_SET, ...allMembers(configuration).map(member => this.#setOf(member, configuration)))
  }

  #setOf (member: MemberId, configuration: Configuration): number { return this.#known.get(member) ?? commandSetOf(configuration) }
}
