import type { Handle } from './stage.js'
import type { AbortOptions } from '../../../../src/base/async/signals.js'

export interface Caller {
  readonly handle: Handle
  /** A handle on a healthy member. It causes the events that the caller waits for. */
  readonly partner: Handle
  /** A key, queue or lock that nobody else uses. */
  readonly name: string
  readonly fail: (why: unknown) => void
}

/** One round of a use. A write resolves with the number of times that the group has applied such a write. */
export type Step = (options: AbortOptions) => Promise<number | void>
export type Use = (caller: Caller) => Promise<Step>

/** The uses that are single calls, so that they can have a deadline. */
export const calls = {
  set: async ({ handle, name }) => async options => { await handle.set(name, 'v', options) },
  get: async ({ handle, name }) => async options => { await handle.get(name, options) },
  increment: async ({ handle, name }) => async options => (await handle.increment(name, 1, options)).value,
  push: async ({ handle, name }) => async options => (await handle.queue(name).push('v', options)).sequence,
  lock: async ({ handle, name }) => async options => { await (await handle.lock(name, options)).release() },
  session: async ({ handle, name }) => {
    const session = await handle.session()
    return async options => (await session.increment(name, 1, options)).value
  },
  apply: async ({ handle, name }) => async options => Number(Buffer.from((await handle.apply(Buffer.from(name), options)).result).toString())
} satisfies Record<string, Use>

export const waits = {
  watch: async ({ handle, partner, name, fail }) => {
    const watch = await handle.watch({ key: name })
    const events = new Events(fail)
    void (async () => { while ((await watch.next()).done !== true) events.add() })().catch(fail)
    return async () => await events.after(partner.set(name, 'v'))
  },
  consumer: async ({ handle, partner, name, fail }) => {
    const events = new Events(fail)
    handle.queue(name).consume(() => { events.add() }, { onError: fail }).catch(fail)
    return async () => await events.after(partner.queue(name).push('v'))
  },
  cron: async ({ handle, partner, name }) => {
    let onTick = (): void => {}
    await partner.cron.add({ name, schedule: '* * * * * *', delivery: 'at-least-once' })
    await handle.cron.run(name, () => { onTick() })
    return async () => { await new Promise<void>(resolve => { onTick = resolve }) }
  },
  'lock waiter': async ({ handle, partner, name, fail }) => {
    let held = await partner.lock(name)
    let wanted = handle.lock(name)
    return async () => {
      const [lock] = await Promise.all([wanted, held.release()])
      await lock.release()
      held = await partner.lock(name)
      wanted = handle.lock(name)
      wanted.catch(fail)
    }
  },
  holder: async ({ handle, name, fail }) => {
    await handle.queue(name).push('v')
    const item = await new Promise<{ signal: AbortSignal }>(resolve => {
      handle.queue(name).consume(async item => { await new Promise(() => { resolve(item) }) }, { visibility: 10_000 }).catch(fail)
    })
    const held = [item, await handle.lock(name)]
    return async () => { for (const { signal } of held) signal.throwIfAborted() }
  }
} satisfies Record<string, Use>

export const uses = { ...calls, ...waits }
export type UseName = keyof typeof uses

/** Counts the events that a caller gets. Each write must cause exactly one. */
class Events {
  private count = 0
  private wake: (() => void) | undefined

  constructor (private readonly fail: Caller['fail']) {}

  add (): void {
    this.count++
    if (this.wake === undefined) this.fail('an event came twice')
    this.wake?.()
    this.wake = undefined
  }

  async after (write: Promise<unknown>): Promise<number> {
    await Promise.all([write, new Promise<void>(resolve => { this.wake = resolve })])
    return this.count
  }
}
