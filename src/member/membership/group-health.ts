import { isDeepStrictEqual } from 'node:util'
import { Backoff } from '../../base/async/backoff.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { GroupSafety } from '../../base/group-safety.js'
import type { Request } from '../../wire/index.js'

type WireSafety = NonNullable<Request['groupHealth']>

export interface GroupHealthPorts {
  readonly clock: Clock
  readonly random: () => number
  /** Sends the number to a member. */
  readonly tell: (peer: string, safety: GroupSafety) => Promise<void>
  /** Whether this member must ask the leader even if it has the number. The response also carries the group's uptime. */
  readonly mustAsk: () => boolean
  /** Asks the leader for the number. */
  readonly ask: (leader: string) => Promise<GroupSafety | undefined>
}

/** A new leader sends the number to all members. A member that started later has missed that, and asks the leader after this time. */
const ASK_MS = 3_000
/** Pauses after a failed request. The leader of a quiet group may not measure the number again for a day. */
const RETRY = { minMs: 3_000, maxMs: 10 * 60_000 }

export function safetyOnWire (safety: GroupSafety | undefined): WireSafety {
  if (safety === undefined) return { faults: [] }
  const { faultTolerance, faults, lacksOnlySpace = false, uncounted } = safety
  return { faultTolerance, faults: [...faults], lacksOnlySpace, ...uncounted && { uncounted: { peers: [...uncounted] } } }
}

export function safetyFromWire (wire: WireSafety = { faults: [] }): GroupSafety | undefined {
  const { faultTolerance, faults, lacksOnlySpace, uncounted } = wire
  if (faultTolerance === undefined) return undefined
  return { faultTolerance, faults, ...lacksOnlySpace === true && { lacksOnlySpace }, ...uncounted && { uncounted: uncounted.peers } }
}

/**
 * Number of voters that may fail now, with the faults that lower it. Only the leader can see both. It sends them to the other members when
 * they change, so an idle group sends nothing.
 */
export class GroupHealth {
  #safety: GroupSafety | undefined
  #leader: string | undefined
  #isLeading = false
  /** The number that each member got last. */
  readonly #sent = new LazyMap<string, GroupSafety>()
  /** The next request of this member: of the leader to the others, or of another member to the leader. */
  #timer: Timer | undefined
  #isClosed = false
  readonly #backoff: Backoff

  constructor (private readonly ports: GroupHealthPorts) { this.#backoff = new Backoff(RETRY, ports.random) }

  /** Undefined while this member does not know it. */
  get safety (): GroupSafety | undefined { return this.#safety }

  /** `leader`: peer id of the leader that this member follows; undefined if there is none, or if it leads itself. */
  follow (leader: string | undefined, isLeading = false): void {
    if (leader === this.#leader && isLeading === this.#isLeading) return
    this.#leader = leader
    this.#isLeading = isLeading
    this.#sent.clear()
    this.#safety = undefined
    this.#timer?.cancel()
    this.#backoff.reset()
    if (leader !== undefined) this.#plan(this.ports.mustAsk() ? 0 : ASK_MS, async () => { await this.#ask(leader) })
  }

  /** The leader has measured the number. `members`: peers of the members that answer it. */
  measured (safety: GroupSafety, members: readonly string[]): void {
    this.#safety = safety
    this.#timer?.cancel()
    this.#backoff.reset()
    // A member that does not answer may be restarting, and does not know the number afterwards.
    for (const peer of this.#sent.keys()) if (!members.includes(peer)) this.#sent.delete(peer)
    void this.#tell(safety, members)
  }

  /** A peer has sent the number. It counts only if that peer is the leader. */
  heard (from: string, safety: GroupSafety): void {
    if (from === this.#leader) this.#safety = safety
  }

  close (): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #plan (ms: number, request: () => Promise<void>): void {
    if (this.#isClosed) return
    this.#timer?.cancel()
    this.#timer = this.ports.clock.setTimer(ms, () => { void request() })
  }

  /** Sends the number to the members that do not have it, until all have it or it is measured again. */
  async #tell (safety: GroupSafety, members: readonly string[]): Promise<void> {
    const missing = members.filter(peer => !isDeepStrictEqual(this.#sent.get(peer), safety))
    const results = await Promise.all(missing.map(async peer => {
      this.#sent.set(peer, safety)
      return await this.ports.tell(peer, safety).then(() => {
        this.#tellAgainIfOld(peer, safety)
        return true
      }, () => {
        this.#sent.delete(peer)
        return false
      })
    }))
    if (results.every(Boolean) || this.#leader !== undefined || !isDeepStrictEqual(this.#safety, safety)) return
    this.#plan(this.#backoff.next(), async () => { await this.#tell(safety, members) })
  }

  /** Requests can overtake each other, so an old number may have reached the member after the present one. */
  #tellAgainIfOld (peer: string, told: GroupSafety): void {
    const safety = this.#safety
    if (!this.#isLeading || this.#isClosed || safety === undefined || isDeepStrictEqual(safety, told)) return
    this.#sent.delete(peer)
    void this.#tell(safety, [peer])
  }

  async #ask (leader: string): Promise<void> {
    if ((this.#safety !== undefined && !this.ports.mustAsk()) || this.#leader !== leader) return
    const answer = await this.ports.ask(leader).catch(() => undefined)
    if (this.#leader !== leader) return
    // The leader may have sent a later number meanwhile.
    this.#safety ??= answer
    if (this.#safety === undefined || this.ports.mustAsk()) this.#plan(this.#backoff.next(), async () => { await this.#ask(leader) })
  }
}
