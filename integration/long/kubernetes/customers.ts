import { setTimeout as sleep } from 'node:timers/promises'
import { note } from './timeline.js'
import type { Client } from '../../../src/index.js'
import type { Kubelet } from './kubelet.js'

const PAUSE_MS = 200

/** One time that the lock was held. */
export interface Hold { readonly token: number, readonly began: number, readonly ended: number }

/** The two calls of a customer. */
export interface Calls {
  order: (id: string) => Promise<void>
  report: () => Promise<Hold>
}

/** Calls the application at the ready endpoints of its Service, in turn. */
export function overHttp (kubelet: Kubelet, service: string): Calls {
  let turn = 0
  const call = async (method: string, path: string): Promise<unknown> => {
    const endpoints = kubelet.endpoints(service)
    if (endpoints.length === 0) throw new Error('no replica is ready')
    const { address, port } = endpoints[turn++ % endpoints.length]
    const response = await fetch(`http://${address}:${port}${path}`, { method, headers: { connection: 'close' } })
    if (!response.ok) throw new Error(`status ${response.status}`)
    return await response.json()
  }
  return { order: async id => { await call('PUT', `/orders/${id}`) }, report: async () => await call('POST', '/report') as Hold }
}

/** Does the work of the application with a client of standalone nodes. */
export function asClient (client: Client): Calls {
  return {
    order: async id => { await client.set(`orders/${id}`, '') },
    report: async () => {
      await using lock = await client.lock('report', { ttl: '10s' })
      const began = Date.now()
      await client.keys({ prefix: 'orders/', signal: lock.signal })
      return { token: lock.token, began, ended: Date.now() }
    }
  }
}

/** Customers who write orders, and compete for the lock of the report. */
export class Customers {
  /** The acknowledged writes, in the order of their responses. */
  readonly orders: Array<{ readonly id: string, readonly at: number }> = []
  readonly holds: Hold[] = []
  failedCalls = 0
  #isStopped = false
  readonly #loops: Array<Promise<void>>

  constructor (all: readonly Calls[]) {
    let count = 0
    // All ask for the lock at the same moments, because holders that never meet would prove nothing.
    this.#loops = all.flatMap(calls => [
      this.#repeat(async () => {
        const id = String(count++)
        await calls.order(id)
        this.orders.push({ id, at: Date.now() })
      }, PAUSE_MS),
      this.#repeat(async () => { this.holds.push(await calls.report()) }, 3 * PAUSE_MS)
    ])
  }

  async stop (): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  /** Returns the holds that began before the previous one had ended, or whose token is not higher. */
  overlaps (): Hold[] {
    const holds = this.holds.toSorted((a, b) => a.token - b.token)
    return holds.filter((hold, i) => i > 0 && (hold.began < holds[i - 1].ended || hold.token === holds[i - 1].token))
  }

  async #repeat (call: () => Promise<void>, periodMs: number): Promise<void> {
    let lastError = ''
    while (!this.#isStopped) {
      await call().catch(({ message }: Error) => {
        this.failedCalls++
        const summary = message.split(':')[0]
        if (summary !== lastError) note(`    a call has failed: ${message}`)
        lastError = summary
      })
      await sleep(periodMs - Date.now() % periodMs)
    }
  }
}
