import { toString } from 'uint8arrays/to-string'
import { describe } from '../../base/arguments.js'
import { MAX_KEY_TTL } from '../../base/size-limits.js'
import { ConflictError, InvalidArgumentError } from '../../errors.js'
import { decodeSession, encodeSession, withCookie } from './session-json.js'
import type { Comparison, KeyValue, Row, TxnOperation } from '../../recipes/key-value.js'
import type { NewSession, SessionData, SessionJson } from './session-json.js'

/** The part of its lifetime by which a key may outlast its session. Uses within that time need no write. */
const SLACK = 0.1
/** A write asks for less, because the ttl begins only when the write has arrived. */
const WRITTEN_SLACK = 0.09

/** The field in which a session of `@fastify/session` carries its {@link Known}. That package copies the fields into another object. */
const KNOWN_FIELD = '__raftmesh'

/** The state of a key when a session was last read from it or written to it. */
class Known {
  /** A write may have changed the key since. */
  isUnsure = false

  /** `endsAt` is a time of day until which the key lasts at least. */
  constructor (readonly key: string, readonly json: SessionJson, readonly revision: number, readonly endsAt: number) {}

  /** Keeps {@link KNOWN_FIELD} out of the session's JSON. */
  toJSON (): undefined { return undefined }

  /** Returns a condition that holds while the key exists, and was not created again (`createRevision`) or not written (`modRevision`). */
  unchanged (field: 'createRevision' | 'modRevision'): Comparison {
    return { key: this.key, [field]: { above: 0, below: this.revision + 1 } }
  }

  covers ({ expires, lifetime }: NewSession): boolean { return this.endsAt >= expires && this.endsAt <= expires + lifetime * SLACK }
}

/** Without a `value`, the key is only touched. */
interface Write {
  readonly key: string
  readonly json: SessionJson
  readonly value: string | undefined
  readonly endsAt: number
  readonly keepsTtl?: boolean
  readonly isNewKey?: boolean
}

interface Loaded { readonly known: Known, readonly session: SessionData, readonly createRevision: number }

/**
 * The sessions under one prefix. A session that was read or written here is saved only into the key that it has come from. A logout deletes
 * that key, and a new generation creates it again, so no late request undoes either.
 */
export class Sessions {
  readonly #known = new WeakMap<object, Known>()
  readonly #saving = new WeakMap<object, Promise<unknown>>()

  constructor (private readonly kv: KeyValue, private readonly prefix: string, private readonly defaultTtl: number) {}

  async get (id: string): Promise<SessionData | null> {
    const loaded = await this.#load(this.#keyOf(id))
    return loaded === undefined ? null : this.#handOut(loaded)
  }

  async all (): Promise<SessionData[]> {
    const askedAt = Date.now()
    return await Array.fromAsync(this.kv.rows({ prefix: this.prefix, ttls: true }), row => {
      const key = toString(row.key)
      return Object.assign(this.#handOut(loadedOf(key, row, askedAt)), { id: key.slice(this.prefix.length) })
    })
  }

  #handOut ({ session, known }: Loaded): SessionData {
    this.#known.set(session, known)
    if (known.json.generation !== undefined) session[KNOWN_FIELD] = known
    return session
  }

  /** Notes that `copy` has taken the place of a session from {@link get}. */
  copied (session: object, copy: object): void {
    const known = this.#known.get(session)
    if (known !== undefined) this.#known.set(copy, known)
  }

  async set (id: string, session: SessionData): Promise<void> {
    await this.#save(id, session, async (key, next, known) => await this.#write(key, next, known))
  }

  /** Returns false if the stored session has ended or is of another generation. */
  async compareAndSet (id: string, generation: string, session: SessionData): Promise<boolean> {
    return await this.#save(id, session, async (key, next, own) => {
      const carried = session[KNOWN_FIELD]
      const known = own ?? (carried instanceof Known && carried.key === key ? carried : (await this.#load(key))?.known)
      return known !== undefined && (known.json.generation ?? id) === generation ? await this.#write(key, next, known) : undefined
    })
  }

  async touch (id: string, session: SessionData): Promise<void> {
    await this.#save(id, session, async (key, next, own) => {
      const known = own ?? (await this.#load(key))?.known
      return known && await this.#renew(next, known)
    })
  }

  async destroy (id: string): Promise<void> { await this.kv.delete(this.#keyOf(id)) }

  /** Runs the saves of one object in their order, because each builds on the result of the last. Returns whether the session exists. */
  async #save (
    id: string, session: SessionData, save: (key: string, next: NewSession, known: Known | undefined) => Promise<Known | undefined>
  ): Promise<boolean> {
    const [key, next] = [this.#keyOf(id), encodeSession(session, this.defaultTtl)]
    const run = async (): Promise<boolean> => {
      const known = this.#known.get(session)
      const saved = await save(key, next, known?.key === key ? known : undefined)
      if (saved !== undefined) this.#known.set(session, saved)
      return saved !== undefined
    }
    // The first save must leave at once, or a later `destroy` would pass it.
    const saving = this.#saving.get(session)?.then(run, run) ?? run()
    this.#saving.set(session, saving)
    return await saving
  }

  async #write (key: string, given: NewSession, known: Known | undefined): Promise<Known | undefined> {
    const value = given.text
    if (known === undefined) return await this.#commit({ key, json: given, value, endsAt: endOf(given.expires) })
    if (value === known.json.text && !known.isUnsure) return await this.#renew(given, known)
    known.isUnsure = true
    const next = usedNow(given)
    const write = { key, json: next, value, isNewKey: next.generation !== known.json.generation }
    const kept = known.covers(next) && !write.isNewKey
      ? await this.#commit({ ...write, keepsTtl: true, endsAt: known.endsAt }, known.unchanged('modRevision'))
      : undefined
    const written = kept ?? await this.#commit({ ...write, endsAt: endOf(next.expires) }, known.unchanged('createRevision'))
    // After a logout, the change has no use. After an expiry, it may be a login that the program is about to confirm.
    if (written === undefined && next.generation === undefined && Date.now() >= known.endsAt) {
      throw new ConflictError('The session has ended since it was loaded, so its changes were not saved: call regenerate for a new one')
    }
    return written
  }

  /** Stores the cookie and the expiry of a session. It leaves the other fields, because another request may have changed them. */
  async #renew (given: NewSession, first: Known): Promise<Known | undefined> {
    const [{ key }, next] = [first, usedNow(given)]
    for (let known = first; ;) {
      const hasCookie = known.json.cookie === next.cookie
      if (hasCookie && (known === first ? known.covers(next) : known.endsAt >= next.expires)) return first
      const json = hasCookie ? known.json : withCookie(known.json, next)
      const write = { key, json, value: hasCookie ? undefined : json.text, endsAt: endOf(next.expires) }
      const renewed = await this.#commit(write, known.unchanged('modRevision'))
      // The session still has the fields of its first read, so only these tell whether a later save changes something.
      if (renewed !== undefined) return known === first ? renewed : first
      const current = await this.#load(key)
      if (current === undefined || current.createRevision > first.revision) return undefined
      // The other request has chosen another lifetime, which stands.
      if (current.known.json.cookie !== first.json.cookie) return first
      known = current.known
    }
  }

  /** Returns undefined if the condition does not hold. */
  async #commit (write: Write, condition?: Comparison): Promise<Known | undefined> {
    const { succeeded, revision } = await this.kv.txn({ compare: condition === undefined ? [] : [condition], then: operationsOf(write) })
    return succeeded ? new Known(write.key, write.json, revision, write.endsAt) : undefined
  }

  async #load (key: string): Promise<Loaded | undefined> {
    const askedAt = Date.now()
    const { row } = await this.kv.read(key, { ttls: true })
    return row && loadedOf(key, row, askedAt)
  }

  #keyOf (id: string): string {
    if (typeof id === 'string' && id !== '') return this.prefix + id
    throw new InvalidArgumentError(`The id of a session must be a non-empty string, got ${describe(id)}`)
  }
}

function loadedOf (key: string, { value, ttl, modRevision, createRevision }: Row, askedAt: number): Loaded {
  const { session, ...json } = decodeSession(key, toString(value), ttl)
  return { known: new Known(key, json, modRevision, askedAt + (ttl ?? 0)), session, createRevision }
}

/** A save of a session that exists is a use. Its cookie may be much older, as that of a socket, and must not shorten it. */
const usedNow = (next: NewSession): NewSession => ({ ...next, expires: Math.max(next.expires, Date.now() + next.lifetime) })

const endOf = (expires: number): number => expires + Math.max(0, expires - Date.now()) * WRITTEN_SLACK

function operationsOf ({ key, value, endsAt, keepsTtl = false, isNewKey = false }: Write): TxnOperation[] {
  const ttl = Math.min(endsAt - Date.now(), MAX_KEY_TTL)
  if (ttl < 1) return [{ type: 'delete', key }]
  if (value === undefined) return [{ type: 'touch', key, ttl }]
  // A kept ttl leaves the index of due times as it is, which saves two of four rows.
  const set: TxnOperation = keepsTtl ? { type: 'set', key, value, keepTtl: true } : { type: 'set', key, value, ttl }
  return isNewKey ? [{ type: 'delete', key }, set] : [set]
}
