import { setTimeout as pause } from 'node:timers/promises'
import { expect } from 'vitest'
import { EXPECTED_ERRORS, PADDING } from './ledger-member.js'
import type { Client } from '../../src/index.js'

const WAIT_MS = 1_500
/** Times are cut to whole ms in several places. */
const ROUNDING_MS = 5
const POLL = { timeout: 90_000, interval: 50 }
/** Writers pause at this number of unfinished items and keys. `progress` waits behind all of them, so a slow machine needs the bound. */
const MAX_BACKLOG = 60
const KINDS = ['plain', 'retry', 'delay', 'at', 'ttl'] as const

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** Clients of several versions that share a queue, and use retries, delays, dates and ttls without a break. */
export class TimedWork implements AsyncDisposable {
  /** The earliest date at which each item may be handled, or each key may expire. Names are `VERSION/KIND/ROUND`. */
  private readonly dueAt = new Map<string, number>()
  private readonly acknowledged: string[] = []
  private readonly done = new Set<string>()
  private readonly faults: unknown[] = []
  private readonly stopReaders = new AbortController()
  private readonly readers: Array<Promise<void>> = []
  private readonly writers: Array<Promise<void>> = []
  private readonly versions: string[] = []
  private isFinishing = false

  async add (version: string, client: Client): Promise<void> {
    const { signal } = this.stopReaders
    const watch = await client.watch({ prefix: `${version}/`, signal })
    const follow = async (): Promise<void> => { for await (const { type, key } of watch) if (type === 'delete') this.end(text(key)) }
    const consume = client.queue('timed').consume(({ value, attempts }) => {
      if (attempts === 1 && text(value).includes('/retry/')) throw new Error('The first attempt fails')
      this.end(text(value))
    }, { concurrency: 4, visibility: 5_000, retry: { delay: 200 }, signal })
    const record = (error: unknown): void => { if (!signal.aborted) this.faults.push(error) }
    this.readers.push(follow().catch(record), consume.catch(record))
    this.writers.push(this.write(version, client).catch(record))
    this.versions.push(version)
  }

  /** Resolves when each kind of work of each version has been started and has ended once more. */
  async progress (): Promise<void> {
    const before = new Set(this.dueAt.keys())
    const prefixes = this.versions.flatMap(version => KINDS.map(kind => `${version}/${kind}/`))
    await this.until(() => {
      const recent = [...this.done].filter(name => !before.has(name))
      return prefixes.filter(prefix => !recent.some(name => name.startsWith(prefix)))
    })
  }

  /** Stops writing, and checks that every acknowledged item is handled and every key expires. */
  async finish (): Promise<void> {
    this.isFinishing = true
    await Promise.all(this.writers)
    await this.until(() => this.acknowledged.filter(name => !this.done.has(name)))
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.isFinishing = true
    this.stopReaders.abort()
    await Promise.all([...this.writers, ...this.readers])
  }

  private async until (missing: () => string[]): Promise<void> {
    await expect.poll(() => this.faults.length > 0 ? [] : missing(), POLL).toEqual([])
    expect(this.faults).toEqual([])
  }

  private end (name: string): void {
    const earlyMs = (this.dueAt.get(name) ?? Infinity) - Date.now()
    if (earlyMs > ROUNDING_MS) this.faults.push(`${name} has ended ${earlyMs} ms early`)
    this.done.add(name)
  }

  private async write (version: string, client: Client): Promise<void> {
    for (let round = 0; !this.isFinishing; round++) {
      await Promise.all(KINDS.map(async kind => {
        const name = `${version}/${kind}/${round}`
        const dueAt = Date.now() + (kind === 'plain' || kind === 'retry' ? 0 : WAIT_MS)
        this.dueAt.set(name, dueAt)
        const timing = { plain: {}, retry: {}, delay: { delay: WAIT_MS }, at: { at: new Date(dueAt) } }
        try {
          if (kind === 'ttl') await client.set(name, name, { ttl: WAIT_MS })
          else await client.queue('timed').push(name, { id: name, ...timing[kind] })
          this.acknowledged.push(name)
          await client.txn({ compare: [{ key: name, value: PADDING }] })
        } catch (error) {
          if (!EXPECTED_ERRORS.has((error as Error).name)) throw error
        }
      }))
      do await pause(200)
      while (!this.isFinishing && this.acknowledged.length - this.done.size > MAX_BACKLOG)
    }
  }
}
