import { FEW_TICKETS, MAX_LISTED_VALUE } from '../../src/kv/rules/wait-queue.js'
import { byteString } from '../../src/base/bytes.js'
import type { Compare, KvCommand, KvResult, KvRow, WaitQueueCommand, QuotaExcess, QuotaLimits, RefusalReason, TxnOp, TxnOpResult } from '../../src/kv/commands/kv-types.js'

interface State {
  rows: Map<string, KvRow>
  leases: Map<number, number>
  /** The lease that each claim of a ticket got last. It may have ended since. */
  claims: Map<string, number>
  compacted: number
  /** The highest version of a deleted key of a program. */
  deleted: number
  limits: QuotaLimits
  /** For each lease: the stored results by number, and the number up to which they were acknowledged. */
  sessions: Map<number, { floor: number, secret: string, answers: Map<number, KvResult> }>
}

interface Usage { readonly bytes: number, readonly keys: number }

export function usageOf ({ rows }: State): Usage {
  return { bytes: [...rows.values()].reduce((sum, { key, value }) => sum + key.length + value.length, 0), keys: rows.size }
}

class Refusal {
  constructor (readonly reason: RefusalReason, readonly excess?: QuotaExcess) {}
}

function counterIn (row: KvRow | undefined): number {
  const text = row === undefined ? '0' : byteString(row.value)
  if (!Number.isInteger(Number(text)) || String(Number(text)) !== text) throw new Refusal('not-a-number')
  return Number(text)
}

type Inner = Exclude<KvCommand, { type: 'session' }>
/** Like a command of the machine, but the command of a session is not encoded. */
export type ModelCommand = Inner | { readonly type: 'session', readonly lease: number, readonly sequence: number, readonly acknowledged: number, readonly secret?: Uint8Array, readonly command: Inner }

/** Returns the key of a ticket in a waiting line. */
export function ticketKey (prefix: Uint8Array, lease: number): Uint8Array {
  const id = Buffer.alloc(8)
  id.writeBigUInt64BE(BigInt(lease))
  return new Uint8Array([...prefix, ...id])
}

/** A simple model of the machine without its limits. It copies the whole state for each command. */
export class KvModel {
  /** The last revision, and that of the present command if it changes something. */
  last = 0
  revision = 0
  touched = false
  state: State = { rows: new Map(), leases: new Map(), claims: new Map(), compacted: 0, deleted: 0, limits: {}, sessions: new Map() }

  apply (command: ModelCommand): KvResult {
    this.revision = this.last + 1
    this.touched = false
    const result = command.type === 'session' ? this.#session(command) : this.#allOrNothing(command)
    if (this.touched) this.last = this.revision
    return result
  }

  #allOrNothing (command: Inner): KvResult {
    const before = structuredClone(this.state)
    try {
      const result = this.#run(command)
      this.#checkQuota(usageOf(before), usageOf(this.state))
      return result.ok && !this.touched ? { ...result, revision: this.last } : result
    } catch (refusal) {
      if (!(refusal instanceof Refusal)) throw refusal
      this.state = before
      this.touched = false
      return { ok: false, reason: refusal.reason, excess: refusal.excess }
    }
  }

  #checkQuota (before: Usage, after: Usage): void {
    for (const unit of ['bytes', 'keys'] as const) {
      const [limit = Infinity, used] = [this.state.limits[unit], before[unit]]
      if (after[unit] > Math.max(limit, used)) throw new Refusal('quota-exceeded', { unit, limit, used, needed: after[unit] - used })
    }
  }

  #session ({ lease, sequence, acknowledged, secret: given, command }: Extract<ModelCommand, { type: 'session' }>): KvResult {
    if (!this.state.leases.has(lease)) return { ok: false, reason: 'no-such-session' }
    const secret = byteString(given ?? new Uint8Array(0))
    if ((this.state.sessions.get(lease)?.secret ?? secret) !== secret) return { ok: false, reason: 'no-such-session' }
    const floorBefore = this.state.sessions.get(lease)?.floor ?? 0
    if (sequence < floorBefore) return { ok: false, reason: 'answer-forgotten' }
    const answer = this.state.sessions.get(lease)?.answers.get(sequence) ?? this.#allOrNothing(command)
    if (!this.state.leases.has(lease)) return answer
    const session = this.state.sessions.get(lease) ?? { floor: 0, secret, answers: new Map<number, KvResult>() }
    session.floor = Math.max(session.floor, acknowledged)
    session.answers.set(sequence, answer)
    for (const known of session.answers.keys()) if (known < session.floor) session.answers.delete(known)
    this.state.sessions.set(lease, session)
    return answer
  }

  #run (command: Inner): KvResult {
    const { revision, state } = this
    const written: KvResult = { ok: true, type: 'written', revision }
    switch (command.type) {
      case 'put':
      case 'delete':
        this.#op(command, 0)
        return written
      case 'batch':
        for (const op of command.ops) this.#op(op, 0)
        return written
      case 'txn': {
        const succeeded = command.compare.every(compare => this.#holds(compare))
        return { ok: true, type: 'txn', revision, succeeded, results: (succeeded ? command.then : command.else).map((op, place) => this.#op(op, place)) }
      }
      case 'grant':
        this.#grant(command.ttl)
        return written
      case 'line-join': return this.#join(command)
      case 'line-cancel': {
        const known = this.#leaseOf(command.claim)
        if (known !== undefined) this.#revoke(known)
        this.#grant(command.ttl, command.claim)
        return written
      }
      case 'revoke': return { ok: true, type: 'counted', revision, count: command.leases.filter(lease => this.#revoke(lease)).length }
      case 'quota-set':
        state.limits = command.limits
        return written
      case 'compact':
        if (command.revision > this.last) throw new Refusal('future-revision')
        state.compacted = Math.max(state.compacted, command.revision)
        return written
      default: throw new Error(`the model has no ${command.type}`)
    }
  }

  #grant (ttl: number, claim?: Uint8Array): void {
    this.state.leases.set(this.revision, ttl)
    if (claim !== undefined) this.state.claims.set(byteString(claim), this.revision)
    this.touched = true
  }

  #leaseOf (claim: Uint8Array): number | undefined {
    const lease = this.state.claims.get(byteString(claim))
    return lease !== undefined && this.state.leases.has(lease) ? lease : undefined
  }

  #join ({ claim, ttl, prefix, value, withValues, uniform, brief }: Extract<WaitQueueCommand, { type: 'line-join' }>): KvResult {
    const { revision, state: { rows } } = this
    const known = this.#leaseOf(claim)
    const lease = known ?? revision
    const key = ticketKey(prefix, lease)
    const line = [...rows.keys()].filter(name => name.startsWith(byteString(prefix))).sort().map(name => rows.get(name) as KvRow)
    const most = brief === true ? FEW_TICKETS : Infinity
    if (known === undefined) {
      const other = line.slice(0, most + 1).find(row => row.value.length > MAX_LISTED_VALUE || Buffer.compare(row.value, value) !== 0)
      if (uniform === true && other !== undefined) {
        const row = { ...other, value: other.value.slice(0, MAX_LISTED_VALUE), modTime: undefined }
        return { ok: true, type: 'txn', revision, succeeded: false, results: [{ type: 'get', row: undefined }, { type: 'get', row }] }
      }
      if (rows.has(byteString(key))) throw new Refusal('not-held')
      this.#grant(ttl, claim)
      this.#put(key, value, lease)
    }
    const own = rows.get(byteString(key))
    if (own?.lease !== lease || own.createRevision !== lease) throw new Refusal('not-held')
    const ahead = line.slice(0, most).filter(row => row.createRevision < lease)
    const long = withValues ? ahead.findIndex(row => row.value.length > MAX_LISTED_VALUE) : -1
    const get = (row: KvRow, withValue: boolean): TxnOpResult => ({ type: 'get', row: { ...row, ...(withValue ? {} : { value: new Uint8Array(0) }), modTime: undefined } })
    const listed = long < 0 ? ahead : ahead.slice(0, long)
    return { ok: true, type: 'txn', revision, succeeded: long < 0 && line.length <= most, results: [get(own, false), ...listed.map(row => get(row, withValues))] }
  }

  #op (op: TxnOp, place: number): TxnOpResult {
    switch (op.type) {
      case 'put':
        this.#put(op.key, op.value, op.lease)
        return { type: 'put' }
      case 'delete': return { type: 'delete', deleted: this.#delete(byteString(op.key)) ? 1 : 0 }
      case 'get': {
        const row = this.state.rows.get(byteString(op.key))
        return { type: 'get', row: row === undefined ? undefined : { ...row, ...(op.withoutValue === true ? { value: new Uint8Array(0) } : {}), modTime: undefined } }
      }
      case 'push': case 'ack': throw new Error('queues have models of their own')
      case 'touch': throw new Error('this model has no clock')
      case 'append': {
        const tail = Buffer.alloc(10)
        tail.writeBigUInt64BE(BigInt(this.revision))
        tail.writeUInt16BE(place, 8)
        const text = Buffer.from(`${String(this.revision).padStart(16, '0')}-${String(place).padStart(5, '0')}`)
        const key = new Uint8Array([...op.prefix, ...op.prefix[0] === 0 ? tail : text])
        this.#put(key, op.value, op.lease)
        return { type: 'append', key }
      }
      case 'increment': {
        const before = this.state.rows.get(byteString(op.key))
        const counter = counterIn(before)
        const value = counter + op.by
        // A counter outside its bounds may stay where it is, or move towards them.
        if (value < Math.min(counter, op.min ?? value) || value > Math.max(counter, op.max ?? value)) throw new Refusal('out-of-bounds')
        this.#put(op.key, new TextEncoder().encode(String(value)), before?.lease)
        return { type: 'increment', value }
      }
      case 'replace':
        this.#put(op.key, op.value, this.state.rows.get(byteString(op.key))?.lease)
        return { type: 'replace' }
      case 'count': return { type: 'count', count: this.#names(op).slice(0, op.limit).length }
      case 'scan': {
        const rows = this.#names(op).map(name => this.state.rows.get(name) as KvRow)
        const read = (row: KvRow): KvRow => ({ ...row, ...(op.withoutValues === true ? { value: new Uint8Array(0) } : {}), modTime: undefined })
        return { type: 'scan', rows: rows.slice(0, op.limit).map(read), more: rows.length > op.limit }
      }
      case 'delete-range': {
        const names = this.#names(op).slice(0, op.limit)
        for (const name of names) this.#delete(name)
        return { type: 'delete', deleted: names.length }
      }
    }
  }

  #names ({ from, to }: { from: Uint8Array, to?: Uint8Array }): string[] {
    return [...this.state.rows.keys()].filter(name => name >= byteString(from) && (to === undefined || name < byteString(to))).sort()
  }

  #put (key: Uint8Array, value: Uint8Array, lease = 0): void {
    if (lease !== 0 && !this.state.leases.has(lease)) throw new Refusal('no-such-lease')
    const before = this.state.rows.get(byteString(key))
    const version = (before?.version ?? (key[0] === 0 ? 0 : this.state.deleted)) + 1
    const row = { key, value, createRevision: before?.createRevision ?? this.revision, modRevision: this.revision, version, lease, modTime: 0 }
    this.state.rows.set(byteString(key), row)
    this.touched = true
  }

  #delete (name: string): boolean {
    if (name[0] !== '\0') this.state.deleted = Math.max(this.state.deleted, this.state.rows.get(name)?.version ?? 0)
    const existed = this.state.rows.delete(name)
    this.touched ||= existed
    return existed
  }

  #revoke (lease: number): boolean {
    for (const [name, row] of this.state.rows) if (row.lease === lease) this.#delete(name)
    this.touched ||= this.state.leases.has(lease)
    this.state.sessions.delete(lease)
    return this.state.leases.delete(lease)
  }

  #holds ({ target, key, relation, operand }: Compare): boolean {
    const row = this.state.rows.get(byteString(key))
    if (target === 'value') return row !== undefined && byteString(row.value) === byteString(operand)
    const number = row === undefined ? 0 : target === 'counter' ? counterIn(row) : { version: row.version, create: row.createRevision, mod: row.modRevision, lease: row.lease }[target]
    if (!Number.isSafeInteger(number)) throw new Refusal('overflow')
    return { '=': number === operand, '!=': number !== operand, '<': number < operand, '>': number > operand }[relation]
  }
}
