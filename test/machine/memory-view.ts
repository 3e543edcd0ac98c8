import { finishSteps } from '../../src/scheduling/steps.js'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { decodeKvResult } from '../../src/kv/definitions/kv-result.js'
import { encodeKvCommand, runEncoded } from '../../src/kv/definitions/kv-command.js'
import { decodeFloors, FLOORS_KEY, floorsAtUpgrade } from '../../src/kv/rules/key-floors.js'
import { decodeLease, leaseIdOf } from '../../src/kv/rules/leases.js'
import { QUOTA_KEY } from '../../src/kv/rules/quota-record.js'
import { byteString } from '../../src/base/bytes.js'
import type { Work } from '../../src/scheduling/steps.js'
import type { KvChange, KvCommand, KvEvent, KvResult, KvRow, RecordTable, View } from '../../src/kv/commands/kv-types.js'

interface Range { readonly from: Uint8Array, readonly to?: Uint8Array, readonly limit: number }
type Table = 'row' | RecordTable

const TABLES = ['row', 'lease', 'attached', 'answer'] as const

/** A view with all data in maps. It records the changes of a command, so that they can be reported or undone. */
export class MemoryView implements View {
  compacted = 0
  revision = 0
  writes = 0
  readonly tables = { row: new Map<string, KvRow>(), lease: new Map<string, Uint8Array>(), attached: new Map<string, Uint8Array>(), answer: new Map<string, Uint8Array>() }
  /** The values before this command, in the order of their last change. */
  #before = new Map<string, { table: Table, name: string, value: unknown }>()
  #compactedBefore = 0

  /** @param look - called before each read of the state. If it throws, the command throws the same error. */
  constructor (readonly look: () => void = () => {}) {}

  get hasQuota (): boolean { return this.tables.answer.has(byteString(QUOTA_KEY)) }

  get floors (): View['floors'] { return decodeFloors(this.tables.answer.get(byteString(FLOORS_KEY))) }

  valueBytes (key: Uint8Array): number | undefined { return this.row(key)?.value.length }

  get leases (): number { return this.tables.lease.size }

  leasesOf (owner: string): number { return [...this.tables.lease.values()].filter(value => decodeLease(value).owner === owner).length }

  leaseOfClaim (claim: string): number | undefined {
    const [name] = [...this.tables.lease].find(([, value]) => decodeLease(value).claim === claim) ?? []
    return name === undefined ? undefined : leaseIdOf(bytesOf(name))
  }

  rowMetadata (key: Uint8Array): KvRow | undefined { return this.row(key) }

  row (key: Uint8Array): KvRow | undefined {
    this.look()
    return this.tables.row.get(byteString(key))
  }

  rows (range: Range): KvRow[] { return this.#range('row', range).map(([, row]) => row as KvRow) }

  putRow (row: KvRow): void { this.#set('row', row.key, row) }

  deleteRow (key: Uint8Array): void { this.#set('row', key, undefined) }

  record (table: RecordTable, key: Uint8Array): Uint8Array | undefined {
    this.look()
    return this.tables[table].get(byteString(key))
  }

  records (table: RecordTable, range: Range): Array<{ key: Uint8Array, value: Uint8Array }> {
    return this.#range(table, range).map(([name, value]) => ({ key: bytesOf(name), value: value as Uint8Array }))
  }

  putRecord (table: RecordTable, key: Uint8Array, value: Uint8Array): void { this.#set(table, key, value) }

  deleteRecord (table: RecordTable, key: Uint8Array): void { this.#set(table, key, undefined) }

  attempt (run: () => Work<KvResult>): KvResult {
    const outer = { before: this.#before, compacted: this.#compactedBefore, writes: this.writes }
    this.begin()
    const result = finishSteps(run())
    if (!result.ok) {
      this.undo()
      this.writes = outer.writes
    }
    for (const [id, inner] of this.#before) {
      const before = outer.before.get(id) ?? inner
      outer.before.delete(id)
      outer.before.set(id, before)
    }
    this.#before = outer.before
    this.#compactedBefore = outer.compacted
    return result
  }

  /** Starts to record the changes of the next command. */
  begin (): void {
    this.#before = new Map()
    this.#compactedBefore = this.compacted
  }

  undo (): void {
    for (const { table, name, value } of this.#before.values()) this.#put(table, name, value)
    this.compacted = this.#compactedBefore
    this.begin()
  }

  get touched (): boolean { return this.#before.size > 0 || this.compacted !== this.#compactedBefore }

  events (): KvEvent[] {
    const events: KvEvent[] = []
    for (const { table, name, value: before } of this.#before.values()) {
      const row = table === 'row' ? this.tables.row.get(name) : undefined
      if (row !== undefined) events.push({ type: 'put', row })
      else if (table === 'row' && before !== undefined) events.push({ type: 'delete', key: bytesOf(name) })
    }
    return events
  }

  leaseChanges (): { granted: Array<{ id: number, ttl: number }>, ended: number[] } {
    const changed = [...this.#before.values()].filter(({ table }) => table === 'lease')
    return {
      granted: changed.flatMap(({ name, value }) => {
        const lease = this.tables.lease.get(name)
        return value === undefined && lease !== undefined ? [{ id: leaseIdOf(bytesOf(name)), ttl: decodeLease(lease).ttl }] : []
      }),
      ended: changed.flatMap(({ name, value }) => value !== undefined && !this.tables.lease.has(name) ? [leaseIdOf(bytesOf(name))] : [])
    }
  }

  /** Returns the state as text. Equal states have equal texts. */
  state (): string {
    const hex = (_: string, value: unknown): unknown => value instanceof Uint8Array ? Buffer.from(value).toString('hex') : value
    return JSON.stringify([this.compacted, ...TABLES.map(table => [...this.tables[table]].sort(([a], [b]) => a < b ? -1 : 1))], hex)
  }

  #range (table: Table, { from, to, limit }: Range): Array<[string, unknown]> {
    this.look()
    const [first, end] = [byteString(from), to === undefined ? undefined : byteString(to)]
    return [...this.tables[table] as Map<string, unknown>].filter(([name]) => name >= first && (end === undefined || name < end)).sort(([a], [b]) => a < b ? -1 : 1).slice(0, limit)
  }

  #set (table: Table, key: Uint8Array, value: unknown): void {
    if (table !== 'answer') this.writes++
    const name = byteString(key)
    const id = `${table} ${name}`
    const before = this.#before.get(id) ?? { table, name, value: this.tables[table].get(name) }
    this.#before.delete(id)
    this.#before.set(id, before)
    this.#put(table, name, value)
  }

  #put (table: Table, name: string, value: unknown): void {
    const values = this.tables[table] as Map<string, unknown>
    if (value === undefined) values.delete(name)
    else values.set(name, value)
  }
}

export interface Applied {
  readonly revision: number
  /** Whether the command has a revision of its own, because it has changed something. */
  readonly isNew: boolean
  readonly result: KvResult
  /** The encoded result. */
  readonly answer: Uint8Array
  readonly changes: readonly KvEvent[]
  readonly granted: ReadonlyArray<{ readonly id: number, readonly ttl: number }>
  readonly ended: readonly number[]
}

/** The key-value machine in memory, for tests of the features on top of it. */
export class MemoryKv {
  /** All changes so far. */
  readonly history: KvChange[] = []
  readonly view: MemoryView
  commandSet = COMMAND_SET

  constructor (view = new MemoryView()) { this.view = view }

  get revision (): number { return this.view.revision }

  /** Changes the command set, as the entry of a configuration does. */
  configure (commandSet: number): void {
    const floors = floorsAtUpgrade(this.commandSet, commandSet, this.revision)
    if (floors !== undefined) this.view.putRecord('answer', FLOORS_KEY, floors)
    this.commandSet = commandSet
  }

  apply (command: KvCommand | Uint8Array, time = 0): Applied {
    const bytes = command instanceof Uint8Array ? command : encodeKvCommand(command)
    this.view.begin()
    this.view.writes = 0
    let answer: Uint8Array
    try {
      answer = runEncoded(this.view, bytes, { revision: this.revision + 1, time, commandSet: this.commandSet })
    } catch (error) {
      this.view.undo()
      throw error
    }
    const isNew = this.view.writes > 0
    if (isNew) this.view.revision++
    const { revision } = this
    const changes = this.view.events()
    if (changes.length > 0) this.history.push({ revision, events: changes })
    return { revision, isNew, answer, result: decodeKvResult(answer), changes, ...this.view.leaseChanges() }
  }

  row (key: Uint8Array): KvRow | undefined { return this.view.row(key) }

  rows (range: { from: Uint8Array, to?: Uint8Array, limit?: number } = { from: new Uint8Array(0) }): KvRow[] {
    return this.view.rows({ ...range, limit: range.limit ?? Infinity })
  }

  /** Returns the ttl of each lease by its id. */
  leases (): Map<number, number> {
    return new Map([...this.view.tables.lease].map(([name, value]) => [leaseIdOf(bytesOf(name)), decodeLease(value).ttl]))
  }
}

const bytesOf = (name: string): Uint8Array => new Uint8Array(Buffer.from(name, 'latin1'))
