import { deepStrictEqual, strictEqual } from 'node:assert'
import { setTimeout as pause } from 'node:timers/promises'
import { now } from '../../../test/support/rpc.js'
import type { Client, Cluster } from '../../../src/index.js'
import type { Observed } from './api.js'

const REST_MS = 400
const DEADLINE_MS = 2_000
/** The default ttl of a lock. The held item gets it too. */
export const TTL_MS = 10_000

/** Runs the uses of one application at the same time, each in a loop, and records their progress. */
export class Uses implements Observed {
  readonly progress = new Map<string, number[]>()
  readonly violations: string[] = []
  readonly #loops: Array<Promise<void>> = []
  /** They run after the loops have ended. */
  readonly #endings: Array<readonly [use: string, end: () => Promise<void>]> = []
  #isEnding = false
  #hurriesUntil = 0

  constructor (private readonly prefix: string) {}

  /** Adds the keys, locks, queues and cron jobs of a namespace. */
  async addAll (handle: Client | Cluster): Promise<void> {
    const { prefix } = this
    await Promise.all([this.#setAndWatch(handle), this.#pushAndConsume(handle), this.#cron(handle), this.#hold(handle)])
    this.addCounter('increment', async key => (await handle.increment(key)).value)
    this.#loop('get', async () => await handle.get(prefix))
    this.#loop('lock', async () => { await (await handle.lock(prefix)).release() })
    this.#loopWithDeadline('set with a deadline', async signal => await handle.set(prefix, 'x', { signal }))
    this.#loopWithDeadline('get with a deadline', async signal => await handle.get(prefix, { signal }))
  }

  /** `increment` resolves with the new value. A write that happens twice makes it skip one. */
  addCounter (use: string, increment: (key: string) => Promise<number>, restMs = REST_MS): void {
    let last = 0
    this.#loop(use, async () => {
      const expected = last + 1
      last = await increment(`${this.prefix}-${use.replaceAll(' ', '-')}`)
      strictEqual(last, expected)
    }, () => now() < this.#hurriesUntil ? 0 : restMs)
  }

  /** Resolves when the counters have ended their rest. */
  async hurry (): Promise<void> {
    this.#hurriesUntil = now() + 2 * REST_MS
    await pause(REST_MS)
  }

  async end (): Promise<Observed> {
    this.#isEnding = true
    await Promise.all(this.#loops)
    await Promise.all(this.#endings.map(async ([use, end]) => { await end().catch(this.#blame(use)) }))
    return { progress: this.progress, violations: this.violations }
  }

  async #setAndWatch (handle: Client | Cluster): Promise<void> {
    const key = `${this.prefix}-watched`
    const json = handle.json<number>()
    const watch = await json.watch({ prefix: key })
    this.#sendAndReceive('set', 'watch', async n => await json.set(key, n), async isLast => {
      for await (const { row } of watch) if (isLast(row?.value)) break
    })
  }

  async #pushAndConsume (handle: Client | Cluster): Promise<void> {
    const queue = handle.json<number>().queue(this.prefix)
    const stop = new AbortController()
    this.#sendAndReceive('push', 'consumer', async n => await queue.push(n), async isLast => {
      await queue.consume(async item => {
        await item.ack()
        if (isLast(item.value)) stop.abort()
      }, { signal: stop.signal, onError: this.#blame('consumer') })
    })
  }

  /** Sends 1, 2, 3 and so on, and 0 at the end. Each number must arrive once. */
  #sendAndReceive (
    sender: string, receiver: string, send: (n: number) => Promise<unknown>,
    receive: (isLast: (n: number | undefined) => boolean) => Promise<void>
  ): void {
    const sent: number[] = []
    const received: Array<number | undefined> = []
    const advance = this.#add(receiver)
    const receiving = receive(n => {
      advance()
      received.push(n)
      return n === 0
    }).catch(this.#blame(receiver))
    this.#loop(sender, async () => await send(sent.push(sent.length + 1)))
    this.#endings.push([receiver, async () => {
      await send(0)
      await receiving
      deepStrictEqual(received, [...sent, 0])
    }])
  }

  async #cron ({ cron }: Client | Cluster): Promise<void> {
    const name = this.prefix
    const advance = this.#add('cron worker')
    const ticks: number[] = []
    await cron.add({ name, schedule: { every: '1s' }, delivery: 'at-least-once' })
    const worker = await cron.run(name, ({ tick }) => {
      advance()
      ticks.push(tick.getTime())
    })
    this.#endings.push(['cron worker', async () => {
      await worker.close()
      await cron.remove(name)
      deepStrictEqual(ticks, [...new Set(ticks)])
    }])
  }

  async #hold (handle: Client | Cluster): Promise<void> {
    const name = `${this.prefix}-held`
    const lock = await handle.lock(name)
    this.#endings.push(['held lock', async () => {
      lock.signal.throwIfAborted()
      await lock.release()
    }])
    const [taken, ending] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const stop = new AbortController()
    await handle.queue(name).push('x')
    const consuming = handle.queue(name).consume(async item => {
      taken.resolve()
      await ending.promise
      try {
        item.signal.throwIfAborted()
        await item.ack()
      } catch (error) {
        this.#blame('held item')(error)
      }
      stop.abort()
    }, { visibility: TTL_MS, signal: stop.signal, onError: this.#blame('held item') }).catch(this.#blame('held item'))
    await taken.promise
    this.#endings.push(['held item', async () => {
      ending.resolve()
      await consuming
    }])
  }

  /** An election can take longer than the deadline. Such a call has not failed, and the next one follows at once. */
  #loopWithDeadline (use: string, call: (signal: AbortSignal) => Promise<unknown>): void {
    this.#loop(use, async () => {
      for (;;) {
        const signal = AbortSignal.timeout(DEADLINE_MS)
        try {
          return await call(signal)
        } catch (error) {
          if (!signal.aborted || this.#isEnding) throw error
        }
      }
    })
  }

  #loop (use: string, call: () => Promise<unknown>, restMs = () => REST_MS): void {
    const advance = this.#add(use)
    this.#loops.push((async () => {
      while (!this.#isEnding) {
        await call().then(advance, this.#blame(use))
        await pause(restMs())
      }
    })())
  }

  /** Returns the function that records progress. */
  #add (use: string): () => void {
    const times: number[] = []
    this.progress.set(use, times)
    return () => { times.push(now()) }
  }

  #blame (use: string): (error: unknown) => void {
    return error => { this.violations.push(`${use}: ${String(error)}`) }
  }
}
