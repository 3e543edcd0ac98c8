import { toString } from 'uint8arrays/to-string'
import { describe } from '../../base/arguments.js'
import { MAX_KEY_TTL } from '../../base/size-limits.js'
import { InvalidArgumentError } from '../../errors.js'
import { decodeSession, encodeSession, withCookie } from './session-json.js'
import type { Comparison, KeyValue, TxnOperation } from '../../recipes/key-value.js'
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
    if (loaded === undefined) return null
    const { session, known } = loaded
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

  async #write (key: string, next: NewSession, known: Known | undefined): Promise<Known | undefined> {
    if (known === undefined) return await this.#commit(key, next, [], endOf(next.expires), next.text)
    if (next.text === known.json.text && !known.isUnsure) return await this.#renew(next, known)
    known.isUnsure = true
    const isNewKey = next.generation !== known.json.generation
    const write = async (condition: Comparison, endsAt: number): Promise<Known | undefined> =>
      await this.#commit(key, next, [condition], endsAt, next.text, isNewKey)
    // If another request has renewed the session meanwhile, the expiry of a slow one would be too early.
    return await write(known.unchanged('modRevision'), known.covers(next) ? known.endsAt : endOf(next.expires)) ??
      await write(known.unchanged('createRevision'), endOf(Math.max(next.expires, Date.now() + next.lifetime)))
  }

  /** Stores the cookie and the expiry of a session. It leaves the other fields, because another request may have changed them. */
  async #renew (next: NewSession, first: Known): Promise<Known | undefined> {
    for (let known = first; ;) {
      const hasCookie = known.json.cookie === next.cookie
      if (hasCookie && (known === first ? known.covers(next) : known.endsAt >= next.expires)) return first
      const json = hasCookie ? known.json : withCookie(known.json, next)
      const compare = [known.unchanged('modRevision')]
      const renewed = await this.#commit(known.key, json, compare, endOf(next.expires), hasCookie ? undefined : json.text)
      // The session still has the fields of its first read, so only these tell whether a later save changes something.
      if (renewed !== undefined) return known === first ? renewed : first
      const current = await this.#load(known.key)
      if (current === undefined || current.createRevision > first.revision) return undefined
      // The other request has chosen another lifetime, which stands.
      if (current.known.json.cookie !== first.json.cookie) return first
      known = current.known
    }
  }

  /** Writes `value`, or only touches the key. Returns undefined if a comparison fails. */
  async #commit (
    key: string, json: SessionJson, compare: Comparison[], endsAt: number, value: string | undefined, isNewKey = false
  ): Promise<Known | undefined> {
    const ttl = Math.min(endsAt - Date.now(), MAX_KEY_TTL)
    const deletion: TxnOperation[] = isNewKey || ttl < 1 ? [{ type: 'delete', key }] : []
    const write: TxnOperation[] = ttl < 1 ? [] : [value === undefined ? { type: 'touch', key, ttl } : { type: 'set', key, value, ttl }]
    const { succeeded, revision } = await this.kv.txn({ compare, then: [...deletion, ...write] })
    return succeeded ? new Known(key, json, revision, endsAt) : undefined
  }

  async #load (key: string): Promise<Loaded | undefined> {
    const askedAt = Date.now()
    const { row } = await this.kv.read(key, { ttls: true })
    if (row === undefined) return undefined
    const { session, ...json } = decodeSession(key, toString(row.value), row.ttl)
    return { known: new Known(key, json, row.modRevision, askedAt + (row.ttl ?? 0)), session, createRevision: row.createRevision }
  }

  #keyOf (id: string): string {
    if (typeof id === 'string' && id !== '') return this.prefix + id
    throw new InvalidArgumentError(`The id of a session must be a non-empty string, got ${describe(id)}`)
  }
}

const endOf = (expires: number): number => expires + Math.max(0, expires - Date.now()) * WRITTEN_SLACK
