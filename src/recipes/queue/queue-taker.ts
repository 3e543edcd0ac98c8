import { raceSignal } from 'race-signal'
import { setMaxListeners } from 'node:events'
import { copyOf } from '../../base/bytes.js'
import { LockLostError, messageOf } from '../../errors.js'
import { UNSEEN } from '../../kv/commands/queue-codec.js'
import { decodeDeadRules } from '../../kv/rules/queue-dead-rows.js'
import { decodeNotes } from '../../kv/rules/queue-extras.js'
import { decodeSettings, queueKeys } from '../../kv/rules/queue-rows.js'
import { readFailure } from './queue-failures.js'
import { TakenItem, VisibilityLease } from './queue-item.js'
import { idText } from './queue-listing.js'
import { attemptMsAfter, sendTake } from './queue-requests.js'
import { ConsumerWaiting } from './queue-waiting.js'
import { hasRoomForCleanUp, isWorthRepeating, noteCleanUp, repeatCleanUp } from '../shared/clean-up.js'
import { giveUpInGroup } from '../shared/granting-group.js'
import { startOfLease } from '../shared/late-grant.js'
import { retryTransient } from '../shared/waiting.js'
import { LinkedSignal, untilSettled } from '../../base/async/signals.js'
import type { QueueItem as StoredItem } from '../../kv/commands/kv-types.js'
import type { QueueKeys } from '../../kv/rules/queue-rows.js'
import type { QueueFailure } from './queue-failures.js'
import type { QueueItem } from './queue-item.js'
import type { Take, TakeRequest } from './queue-requests.js'
import type { CommandOptions, RecipeContext } from '../shared/context.js'

/** How long a taker waits while it gives back items that nobody wants. After that, it goes on in the background. */
export const GIVE_BACK_MS = 10_000

/** The checked options of a `pop`. */
export interface Wanted extends Pick<TakeRequest, 'limit' | 'visibility' | 'worker' | 'isLimited'> { readonly wait: number }

/** The settings after which an item is dead. 0 stands for none. */
export interface ItemLimits { readonly maxAttempts: number, readonly maxExpiries: number }

/** Takes items from one queue, waits for them, and gives back those that arrive after their caller has given up. */
export class Taker {
  readonly #keys: QueueKeys
  readonly #givingBack = new Set<Promise<void>>()
  readonly #waiting: ConsumerWaiting

  constructor (private readonly context: RecipeContext, private readonly queue: string) {
    this.#keys = queueKeys(queue)
    this.#waiting = new ConsumerWaiting(context, queue)
  }

  /** Returns no items if none is ready within `wait`. Rejects at once if the signal aborts: see {@link untilGivenBack}. */
  async pop (wanted: Wanted, signal: AbortSignal): Promise<TakenItem[]> {
    const { items, revision } = await this.#take(wanted, signal)
    return items.length > 0 || wanted.wait === 0 ? items : await this.#waitAndTake(wanted, revision, signal)
  }

  /** Resolves when the takes of aborted calls have ended and their items are back in the queue, or after `ms`. */
  async untilGivenBack (ms: number): Promise<void> {
    await untilSettled(this.context.clock, ms, Promise.all(this.#givingBack))
  }

  /** Returns items of one take to the queue, without an attempt. Never rejects. */
  async giveBack (items: readonly QueueItem[]): Promise<void> {
    using linked = this.#limit(this.context.signal, GIVE_BACK_MS)
    await Promise.all(items.map(async item => {
      await this.#release(linked.signal, async options => { await TakenItem.giveBack(item, options) })
    }))
  }

  /** Reads the limits of items. Returns undefined if that fails or takes longer than `timeout` ms. */
  async itemLimits (timeout: number, signal: AbortSignal): Promise<ItemLimits | undefined> {
    using linked = this.#limit(signal, timeout)
    try {
      const [settings, rules] = await Promise.all([this.#keys.settings, this.#keys.deadRules].map(async key =>
        await this.context.kv.get(key, { signal: linked.signal })))
      return { maxAttempts: decodeSettings(settings).maxAttempts, maxExpiries: decodeDeadRules(rules).maxExpiries }
    } catch (error) {
      this.context.log('the settings of queue %s were not read: %s', this.queue, messageOf(error))
      return undefined
    }
  }

  /** Returns whether an item is a dead letter, and false if the group does not say so in time. */
  async isDead ({ sequence }: QueueItem): Promise<boolean> {
    using linked = this.#limit(this.context.signal, GIVE_BACK_MS)
    try {
      const { rows } = await this.context.kv.scan({ key: this.#keys.item('dead', sequence), keysOnly: true, signal: linked.signal })
      return rows.length > 0
    } catch (error) {
      this.context.log('the state of item %d of queue %s was not read: %s', sequence, this.queue, messageOf(error))
      return false
    }
  }

  async #waitAndTake (wanted: Wanted, after: number, signal: AbortSignal): Promise<TakenItem[]> {
    const late = new Error('no item came')
    using waiting = new LinkedSignal([signal])
    if (wanted.wait !== Infinity) waiting.limit(this.context.clock, wanted.wait, () => late)
    try {
      for (let revision = after; ;) {
        await this.#waiting.untilReady(revision, wanted.limit, waiting.signal)
        const taken = await this.#take(wanted, signal)
        this.#waiting.took(taken.items.length > 0)
        if (taken.items.length > 0) return taken.items
        revision = taken.revision
      }
    } catch (error) {
      if (error === late) return []
      throw error
    }
  }

  /** Takes items. The request itself is not cancelled by the signal: nobody would know which items it took. */
  async #take (wanted: Wanted, signal: AbortSignal): Promise<{ items: TakenItem[], revision: number }> {
    const { limit, visibility, worker, wait, isLimited } = wanted
    // An aborted take must find out which items to give back.
    const insists = (): boolean => signal.aborted ? hasRoomForCleanUp(this.context) : wait === Infinity
    for (;;) {
      signal.throwIfAborted()
      const taking = sendTake(this.context, { queue: this.queue, limit, visibility, worker, insists, isLimited })
      try {
        const take = await raceSignal(taking, signal)
        if (take.isOutdated) continue
        return { revision: take.revision, items: take.items.length === 0 ? [] : await this.#hold(take, visibility, signal) }
      } catch (error) {
        if (signal.aborted) this.#abandon(taking, visibility)
        throw error
      }
    }
  }

  async #hold (take: Take, visibility: number, signal: AbortSignal): Promise<TakenItem[]> {
    const { items, lease, claim, sentAt } = take
    const sent = await startOfLease(this.context, { id: lease, claim, ttl: visibility, sentAt }, signal)
    // The items are taken, so they are handed out even if their failures cannot be read.
    const errors = items.some(({ attempts }) => attempts > 1) ? await this.#failuresOf(items, visibility / 4, signal) : []
    signal.throwIfAborted()
    const held = new VisibilityLease(this.context, this.queue, take, visibility, sent)
    // Copied, because the values are views of one result, and each item may go to another handler.
    return items.map(({ sequence, id, key, value, attempts }, i) =>
      new TakenItem(held, sequence, idText(id), copyOf(value), attempts, errors.at(i) ?? [], idText(key)))
  }

  /** Gives back the items of a take as soon as they are known. */
  #abandon (taking: Promise<Take>, visibility: number): void {
    const giving = taking.then(async ({ items, lease, clusterId, claim }) => {
      if (items.length === 0) return
      using linked = this.#limit(this.context.signal, GIVE_BACK_MS)
      const command = { type: 'queue-release' as const, queue: this.queue, lease, items: items.map(item => item.sequence), ...UNSEEN }
      const release = async (options: CommandOptions): Promise<void> => {
        await giveUpInGroup(this.context, { id: lease, clusterId, claim }, options.signal,
          async own => await this.context.run(command, { ...options, ...own }))
      }
      if (!await this.#release(linked.signal, release)) return
      const what = `the return of items of queue ${this.queue}`
      repeatCleanUp(this.context, { what, ttl: visibility, attempt: async signal => await release({ signal }) })
    }, (error: unknown) => {
      this.context.log('an aborted take from queue %s has failed: %s', this.queue, messageOf(error))
    }).finally(() => { this.#givingBack.delete(giving) })
    this.#givingBack.add(giving)
    void noteCleanUp(this.context, giving)
  }

  /** Returns whether the release has failed and is worth repeating. */
  async #release (signal: AbortSignal, release: (options: CommandOptions) => Promise<unknown>): Promise<boolean> {
    let tries = 0
    const attempt = async (): Promise<unknown> => await release({ signal, attemptMs: attemptMsAfter(tries++) })
    return await retryTransient(this.context, signal, attempt).then(() => false, (error: unknown) => {
      // An earlier request has succeeded, or the visibility has ended.
      if (error instanceof LockLostError) return false
      this.context.log('items of queue %s were not given back: %s', this.queue, messageOf(error))
      return isWorthRepeating(error, signal)
    })
  }

  /** Returns a signal for any number of requests, which aborts after `ms` at the latest. */
  #limit (signal: AbortSignal, ms: number): LinkedSignal {
    const linked = new LinkedSignal([signal])
    setMaxListeners(0, linked.signal)
    linked.limit(this.context.clock, ms, () => new Error('no response in time'))
    return linked
  }

  /** Reads the failures of taken items. Returns none if that fails or takes longer than `timeout` ms. */
  async #failuresOf (items: readonly StoredItem[], timeout: number, signal: AbortSignal): Promise<QueueFailure[][]> {
    const { kv, log } = this.context
    using linked = this.#limit(signal, timeout)
    try {
      return await Promise.all(items.map(async ({ sequence, attempts }) => attempts === 1
        ? []
        : decodeNotes(await kv.get(this.#keys.notes(sequence), { signal: linked.signal })).failures.map(readFailure)))
    } catch (error) {
      log('the failures of items of queue %s were not read: %s', this.queue, messageOf(error))
      return []
    }
  }
}
