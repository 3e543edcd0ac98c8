import { expect } from 'vitest'
import { EXPECTED_ERRORS } from './ledger-member.js'
import type { Client } from '../../src/index.js'
import type { Work } from './rolling-upgrade.js'

const ITEMS_PER_ROUND = 4

const queueOf = (client: Client, consumer: string) => client.json<number>().queue<string>(`followed-by-${consumer}`)

/**
 * Clients of several versions that push items with a key to each other's consumers, and wait for the results. Each also holds a lock and
 * a job, and waits for that job's result, from the start to the end.
 */
export class FollowedWork implements Work {
  private readonly clients = new Map<string, Client>()
  private readonly faults: unknown[] = []
  private readonly stop = new AbortController()
  private readonly running: Array<Promise<unknown>> = []
  private readonly finalChecks: Array<() => Promise<void>> = []
  private pushed = 0

  async add (version: string, client: Client): Promise<void> {
    const queue = queueOf(client, version)
    await queue.configure({ keep: { count: 1_000 } })
    const newest = new Map<string | undefined, number>()
    this.track(queue.consume(({ key, value }) => {
      if (value < (newest.get(key) ?? 0)) this.faults.push(`Item ${value} of the key ${key} ran after item ${newest.get(key)}`)
      newest.set(key, value)
      return `${version} ${value}`
    }, { concurrency: 4, signal: this.stop.signal }))
    await this.hold(version, client)
    await this.shareJob(version, client)
    this.clients.set(version, client)
  }

  /** Resolves when each version has got results from the consumer of each version. */
  async progress (): Promise<void> {
    await Promise.all([...this.clients].flatMap(([key, client]) => [...this.clients.keys()].map(async consumer => {
      const queue = queueOf(client, consumer)
      const items = Array.from({ length: ITEMS_PER_ROUND }, () => ++this.pushed).map(value => ({ value, key, id: String(value) }))
      await untilKnown(async () => await queue.pushMany(items))
      const results = await Promise.all(items.map(async ({ id }) => await queue.result(id, { signal: AbortSignal.timeout(90_000) })))
      expect(results).toEqual(items.map(({ value }) => `${consumer} ${value}`))
    })))
    // Members of two versions would differ if one of them raised the floor of sequences too early.
    for (const client of this.clients.values()) await untilKnown(async () => await pushAndDelete(client))
    expect(this.faults).toEqual([])
  }

  async finish (): Promise<void> {
    for (const check of this.finalChecks) await check()
    for (const client of this.clients.values()) expect(await pushAndDelete(client)).toBeLessThan(await pushAndDelete(client))
    expect(this.faults).toEqual([])
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.stop.abort()
    await Promise.all(this.running)
  }

  /** Lets a worker of each version run a job with `maxExpiries`. The old client resumes the job, and so rewrites it. */
  private async shareJob (version: string, client: Client): Promise<void> {
    let runs = 0
    await client.cron.run('limited', () => { runs++ }, { signal: this.stop.signal })
    const old = this.clients.get('old')
    if (old === undefined) return
    await client.cron.add({ name: 'limited', schedule: { every: '1s' }, delivery: 'at-least-once', maxExpiries: 3, paused: true })
    await old.cron.resume('limited')
    this.finalChecks.push(async () => {
      expect(await client.cron.get('limited')).toMatchObject({ maxExpiries: 3 })
      await expect.poll(() => runs, { timeout: 60_000, message: `runs of the ${version} worker` }).toBeGreaterThan(0)
    })
  }

  private async hold (version: string, client: Client): Promise<void> {
    const { signal } = this.stop
    const lock = await client.lock(`held-by-${version}`, { ttl: '30s' })
    const queue = client.json<string>().queue<number>(`held-by-${version}`)
    await queue.configure({ keep: { count: 1 } })
    const { sequence } = await queue.push('outlasts the upgrade')
    const end = Promise.withResolvers<void>()
    signal.addEventListener('abort', () => { end.resolve() })
    this.track(queue.consume(async ({ attempts }) => {
      await end.promise
      return attempts
    }, { signal }))
    const attempts = queue.result(sequence, { signal })
    this.track(attempts)
    this.finalChecks.push(async () => {
      end.resolve()
      expect(await attempts, `attempts of the job of the ${version} client`).toBe(1)
      lock.signal.throwIfAborted()
      await lock.release()
    })
  }

  private track (task: Promise<unknown>): void {
    this.running.push(task.catch((error: unknown) => { if (!this.stop.signal.aborted) this.faults.push(error) }))
  }
}

/** Returns the sequence of an item whose queue it has deleted. */
async function pushAndDelete (client: Client): Promise<number> {
  const queue = client.queue('deleted')
  const { sequence } = await queue.push('job', { id: 'only' })
  await queue.delete()
  return sequence
}

/** Repeats a push that the death of a member has interrupted. The ids of its items make that safe. */
async function untilKnown (push: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await push()
      return
    } catch (error) {
      if (attempt === 5 || !EXPECTED_ERRORS.has((error as Error).name)) throw error
    }
  }
}
