import { inspect, isDeepStrictEqual } from 'node:util'
import { Refusal, runTxn } from './model.js'
import type { BytesMirror, Row, Txn, TxnOperationResult, Written } from '../../../src/index.js'
import type { Law } from '../support/laws.js'
import type { World } from '../support/world.js'
import type { Entry, Keys } from './model.js'

/** No call begins this close before the end of a key, in ms. Its result could be either. */
const CLEARANCE_MS = 25
/** Times are rounded to whole milliseconds, and never down. */
const ROUNDING_MS = 2
/** A follower learns of the time by a message. */
const MESSAGE_MS = 20

export const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** Returns the fields of a row that the ledger knows. */
export function plainRow (row: Row | undefined): object | undefined {
  return row && { key: text(row.key), value: text(row.value), lease: row.lease, createRevision: row.createRevision, modRevision: row.modRevision }
}

function plainResult (result: TxnOperationResult): object {
  if (result.type === 'get') return { ...result, row: plainRow(result.row) }
  if (result.type === 'scan') return { ...result, rows: result.rows.map(plainRow) }
  if (result.type === 'increment') return { type: 'increment', value: result.value }
  return result.type === 'append' ? { ...result, key: text(result.key) } : result
}

/** A write, as the transaction that it stands for. */
export interface WriteCall {
  readonly txn: Txn
  readonly call: () => Promise<Written & { results?: readonly TxnOperationResult[], succeeded?: boolean, value?: number, ttl?: number }>
  /** Whether it throws ConflictError if its comparison does not hold. */
  readonly isConditional?: boolean
}

type Outcome = Awaited<ReturnType<WriteCall['call']>> | Error

/** The keys that the program has written, and when their time is over. */
export class Ledger {
  keys: Keys = new Map()
  /** The leases that the program has granted, and not revoked. */
  leases: number[] = []
  /** The last version that a read has shown of each key. It may be outdated. */
  readonly versions = new Map<string, number>()
  backup: { readonly chunks: Uint8Array[], readonly keys: Keys, readonly leases: number[] } | undefined
  mirror: BytesMirror | undefined
  /** Number of members that restarts and restores have started. */
  starts = 0
  /** The keys whose time has ended, and their values. They tell which law a wrong result breaks. */
  readonly #ended = new Set<string>()
  readonly #lateMs: number
  #values = 0

  constructor (private readonly world: World) { this.#lateMs = ROUNDING_MS + (world.members.length > 1 ? MESSAGE_MS : 0) }

  /** Returns a value that no other write has. */
  newValue (): string { return `value ${++this.#values} é` }

  /** Returns the ms until a key is certain to have ended, or until the first one is. Infinity if none has a ttl. */
  timeLeft (key?: string): number {
    const entries = key === undefined ? this.keys.values() : [this.keys.get(key)].values()
    return entries.reduce((first, entry) => Math.min(first, entry?.end?.latest ?? Infinity), Infinity) + this.#lateMs - Date.now()
  }

  /** Notes a fault after which all ttls may end later by up to `ms`. */
  delayEnds (ms: number): void {
    for (const [key, entry] of this.keys) if (entry.end) this.keys.set(key, { ...entry, end: { ...entry.end, latest: entry.end.latest + ms } })
  }

  endLease (id: number): void {
    this.leases = this.leases.filter(other => other !== id)
    for (const [key, { lease }] of this.keys) if (lease === id) this.keys.delete(key)
  }

  /** Waits until each key is either certain to exist or certain to have ended. */
  async settle (): Promise<void> {
    for (;;) {
      const now = Date.now()
      let until = now
      for (const [key, { end, value }] of this.keys) {
        if (end === undefined || end.earliest > now + CLEARANCE_MS) continue
        until = Math.max(until, end.latest + this.#lateMs)
        if (end.latest + this.#lateMs <= now && this.keys.delete(key)) this.#ended.add(key).add(value)
      }
      if (until === now) return
      await this.world.sleep(until - now)
    }
  }

  /** Makes a read, and compares it with what the ledger expects. */
  async read (law: Law, what: string, call: () => Promise<unknown>, expected: () => unknown): Promise<void> {
    await this.settle()
    const found = await call()
    if (!this.#isUncertain) this.compare(law, what, found, expected())
  }

  /** Makes writes without waiting in between. They must take effect in their order. */
  async write (...writes: WriteCall[]): Promise<void> {
    await this.settle()
    const begunAt = Date.now()
    const outcomes = await Promise.all(writes.map(async ({ call }) => await call().catch((error: unknown) => this.#refusal(error))))
    if (this.#isUncertain) return await this.#learnKeys()
    for (const [i, write] of writes.entries()) this.#check(writes.length > 1 ? 'order' : 'same value', write, outcomes[i], begunAt)
  }

  /** Notes the version and checks the time that a read has shown. */
  noteRow ({ key: bytes, modRevision, version, ttl }: Row, hasTtls = false): void {
    const key = text(bytes)
    const entry = this.keys.get(key)
    if (entry?.modRevision !== modRevision) return
    const isRight = entry.version === undefined ? version !== this.versions.get(key) : version === entry.version
    this.world.check('same value', isRight, `${key} has the version ${version}, and a read before has shown ${this.versions.get(key)}`)
    this.versions.set(key, entry.version = version)
    if (hasTtls) this.#checkTtl(key, this.keys, ttl)
  }

  /** Checks the time left that a call has returned, which has begun at `begunAt`. */
  #checkTtl (key: string, keys: Keys, ttl: number | undefined, begunAt = Date.now()): void {
    const [end, left] = [keys.get(key)?.end, ttl ?? Infinity]
    const fits = end === undefined
      ? ttl === undefined
      : Date.now() + left + ROUNDING_MS >= end.earliest && begunAt + left <= end.latest + this.#lateMs + CLEARANCE_MS
    this.world.check('time', fits, () => `${key} has a ttl of ${ttl} at ${Date.now()}, and should end at ${inspect(end)}`)
  }

  compare (law: Law, what: string, found: unknown, expected: unknown): void {
    if (isDeepStrictEqual(found, expected)) return
    const [foundWords, expectedWords] = [found, expected].map(each => new Set(JSON.stringify(each ?? null).split('"')))
    const ended = [...foundWords.difference(expectedWords).intersection(this.#ended)]
    const show = (each: unknown): string => inspect(each, { depth: 5, breakLength: Infinity, maxArrayLength: 6, compact: true })
    if (ended.length > 0) this.world.check('time', false, `${what} shows ${show(ended)} after the end of the ttl`)
    else this.world.check(law, false, `${what} gives ${show(found)}, and not ${show(expected)}`)
  }

  /** Whether a key may have ended during the last call, because that took long. */
  get #isUncertain (): boolean { return this.keys.values().some(({ end }) => end !== undefined && end.earliest <= Date.now()) }

  #refusal (error: unknown): Error {
    const { ConflictError, InvalidArgumentError, InvalidValueError, OutOfBoundsError, TooLargeError } = this.world.raftmesh
    if (error instanceof InvalidArgumentError && error.message.includes('has a lease')) return error
    if ([ConflictError, InvalidValueError, OutOfBoundsError, TooLargeError].some(type => error instanceof type)) return error as Error
    throw error
  }

  #check (law: Law, { txn, isConditional }: WriteCall, outcome: Outcome, begunAt: number): void {
    const what = inspect(txn, { depth: 4, breakLength: Infinity, maxArrayLength: 6, compact: true })
    const done = outcome instanceof Error ? undefined : outcome
    const appended = (done?.results ?? []).flatMap(result => result.type === 'append' ? [text(result.key)] : [])
    const keys = new Map(this.keys)
    try {
      const { succeeded, results } = runTxn(keys, txn, { revision: done?.revision ?? 0, begunAt, endedAt: Date.now(), appended })
      if (isConditional === true && !succeeded) throw new Refusal('ConflictError')
      if (done === undefined) return this.compare(law, what, (outcome as Error).name, results)
      if (done.results !== undefined) this.compare(law, what, [done.succeeded, done.results.map(plainResult)], [succeeded, results])
      else if ('value' in done || 'deleted' in done || 'touched' in done) this.compare(law, what, { ...results[0], ...done }, { ...done, ...results[0] })
      if ('value' in done) this.#checkTtl((txn.then?.[0] as { key: string }).key, keys, done.ttl, begunAt)
      this.keys = keys
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      this.compare(law, what, done ?? (outcome as Error).name, error.message)
    }
  }

  /** Takes the keys from the group, after writes whose effect the ledger cannot know. */
  async #learnKeys (): Promise<void> {
    const [known, begunAt] = [this.keys, Date.now()]
    const rows = await Array.fromAsync(this.world.handle().rows({ ttls: true }))
    this.keys = new Map(rows.map(({ key, value, lease, createRevision, modRevision, version, ttl }): [string, Entry] => {
      const end = ttl === undefined ? undefined : { earliest: begunAt + ttl - 2 * CLEARANCE_MS, latest: Date.now() + ttl }
      const entry = known.get(text(key))
      return [text(key), entry?.modRevision === modRevision ? entry : { value: text(value), lease, createRevision, modRevision, version, end }]
    }))
  }
}
