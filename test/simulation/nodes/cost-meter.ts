import { Client } from '../../../src/requests/client/client.js'
import { PastRows } from '../../../src/kv/rows/past-rows.js'
import { KvMachine } from '../../../src/kv/index.js'
import { BufferedView } from '../../../src/kv/rows/buffered-view.js'
import { CommandStreams } from '../../../src/mesh/command-port.js'

/** The work of all nodes and clients together. */
export interface Cost {
  /** Reads, writes and waits that clients begin. A waiter that is woken in vain begins another one. */
  calls: number
  /** Requests on the network. One may carry many calls. */
  messages: number
  /** Commands in the log, also those that fail or change nothing. */
  commands: number
  /** Rows that commands and queries read, and events that watches get. */
  rows: number
}

type Method = (this: unknown, ...args: unknown[]) => unknown

/** Counts the work of a simulated group until it is disposed of. A spy would keep the arguments of millions of calls. */
export class CostMeter implements Disposable {
  #cost: Cost = { calls: 0, messages: 0, commands: 0, rows: 0 }
  readonly #undo: Array<() => void> = []

  constructor () {
    this.#count(Client.prototype, ['ask', 'propose'], 'calls', () => 1)
    this.#count(CommandStreams.prototype, ['request'], 'messages', () => 1)
    this.#count(BufferedView.prototype, ['changed'], 'commands', () => 1)
    this.#count(BufferedView.prototype, ['row', 'rowMetadata', 'valueBytes', 'record'], 'rows', () => 1)
    this.#count(BufferedView.prototype, ['rows', 'records'], 'rows', found => found.length)
    this.#count(KvMachine.prototype, ['row', 'rowNow'], 'rows', () => 1)
    this.#countResolved(KvMachine.prototype, 'rows', ({ rows }) => rows.length)
    this.#countResolved(PastRows.prototype, 'page', ({ rows }) => rows.length)
    this.#countResolved(KvMachine.prototype, 'leaseKeys', keys => keys.length)
    this.#countResolved(Client.prototype, 'ask', answer => {
      const { changes = [] } = answer as { changes?: Array<{ events: unknown[] }> }
      return changes.reduce((sum, { events }) => sum + events.length, 0)
    })
  }

  /** Returns the cost since the last call. */
  take (): Cost {
    const cost = this.#cost
    this.#cost = { calls: 0, messages: 0, commands: 0, rows: 0 }
    return cost
  }

  [Symbol.dispose] (): void { for (const undo of this.#undo.reverse()) undo() }

  #count<T, K extends keyof T> (target: T, names: K[], unit: keyof Cost, amount: (result: Returned<T[K]>) => number): void {
    for (const name of names) this.#after(target, name, result => { this.#cost[unit] += amount(result as Returned<T[K]>) })
  }

  #countResolved<T, K extends keyof T> (target: T, name: K, rows: (result: Awaited<Returned<T[K]>>) => number): void {
    this.#after(target, name, result => {
      (result as Promise<Awaited<Returned<T[K]>>>).then(value => { this.#cost.rows += rows(value) }, () => { /* its caller gets the error */ })
    })
  }

  #after<T> (target: T, name: keyof T, note: (result: unknown) => void): void {
    const own = Object.getOwnPropertyDescriptor(target, name)
    const method = target[name] as Method
    const counting: Method = function (...args) {
      const result = method.apply(this, args)
      note(result)
      return result
    }
    Object.defineProperty(target, name, { value: counting, configurable: true, writable: true })
    this.#undo.push(() => { if (own === undefined) Reflect.deleteProperty(target as object, name); else Object.defineProperty(target, name, own) })
  }
}

type Returned<F> = F extends (...args: never[]) => infer Result ? Result : never
