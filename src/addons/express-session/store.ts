import { EventEmitter } from 'node:events'
import { checkDuration, checkOptions, describe } from '../../base/arguments.js'
import { printAs } from '../../base/print-as.js'
import { MAX_KEY_TTL } from '../../base/size-limits.js'
import { emitWarning } from '../../base/warn.js'
import { ConflictError, InvalidArgumentError, messageOf, UnavailableError } from '../../errors.js'
import { deletePrefix } from '../../recipes/shared/bulk-writer.js'
import { checkHandle } from '../../recipes/shared/check-handle.js'
import { checkName } from '../../recipes/shared/names.js'
import { Sessions } from './sessions.js'
import type { KeyValue } from '../../recipes/key-value.js'
import type { SessionData } from './session-json.js'

export interface RaftmeshSessionStoreOptions {
  /** Beginning of all keys of the store. Default `session/`. */
  readonly prefix?: string | undefined
  /** How long a session lasts after its last use, if its cookie has neither `maxAge` nor `expires`. It needs a unit. Default `'1d'`. */
  readonly ttl?: string | undefined
}

/** A callback in the style of Node.js. */
export type SessionCallback<Result = undefined> = (error: Error | null, result?: Result) => void

interface SessionRequest { sessionID: string, session: SessionData }
/** express-session adds this method to its store. It gives a request a new id and a new session. */
interface WithGenerate { readonly generate?: (request: object) => void }
interface SessionClasses { readonly Session: new (request: object, data: object) => SessionData, readonly cookie: object }

const DAY_MS = 24 * 60 * 60_000

/**
 * A store for express-session and `@fastify/session` on a member or a client. It never closes the handle.
 *
 * A failed write that has no callback is emitted as `error`, or as a warning of the process if there is no listener.
 */
export class RaftmeshSessionStore extends EventEmitter {
  static { printAs(this, 'RaftmeshSessionStore', []) }

  readonly #handle: KeyValue
  readonly #prefix: string
  readonly #sessions: Sessions
  #classes: SessionClasses | undefined

  constructor (handle: KeyValue, options: RaftmeshSessionStoreOptions = {}) {
    super()
    checkOptions(options, ['prefix', 'ttl'], 'the options of RaftmeshSessionStore')
    this.#handle = checkHandle(handle, 'RaftmeshSessionStore')
    this.#prefix = checkName(options.prefix ?? 'session/', 'prefix')
    if (typeof options.ttl === 'number' || /^[\s\d._]+$/.test(String(options.ttl))) {
      throw new InvalidArgumentError(`The ttl of sessions needs a unit, because other stores count it in seconds: ` +
        `write "${options.ttl}s" or "${options.ttl}ms"`)
    }
    this.#sessions = new Sessions(handle, this.#prefix, checkDuration(options.ttl, DAY_MS, 'ttl', { min: 1, max: MAX_KEY_TTL }))
  }

  /** Reads a session with its current `cookie.expires`, or null if there is none. The read is linearizable. */
  get<Session = Record<string, unknown>> (id: string, callback: SessionCallback<Session | null>): void {
    this.#read(callback, async () => await this.#sessions.get(id) as Session | null)
  }

  /**
   * Saves a session. If it was loaded from this store and has been destroyed since, the call succeeds and does nothing. If it has changed,
   * and its time is over, the call fails with ConflictError.
   */
  set (id: string, session: object, callback?: SessionCallback): void {
    this.#write(callback, async () => { await this.#sessions.set(id, session as SessionData) })
  }

  /** Saves a session of `@fastify/session`. Fails with the code `ENOENT` if a write finds no session of that generation. */
  compareAndSet (id: string, expectedGeneration: string, session: object, callback?: SessionCallback): void {
    this.#write(callback, async () => {
      if (!await this.#sessions.compareAndSet(id, expectedGeneration, session as SessionData)) throw new SessionEndedError()
    })
  }

  /** Stores the cookie of a session with its expiry, and none of its other fields. It revives no session. */
  touch (id: string, session: object, callback?: SessionCallback): void {
    this.#write(callback, async () => { await this.#sessions.touch(id, session as SessionData) })
  }

  destroy (id: string, callback?: SessionCallback): void { this.#write(callback, async () => { await this.#sessions.destroy(id) }) }

  /** Lists all sessions as of one revision, each with its `id`. */
  all<Session = Record<string, unknown>> (callback: SessionCallback<Session[]>): void {
    this.#read(callback, async () => await this.#sessions.all() as Session[])
  }

  /** Counts the sessions, by listing their keys. */
  length (callback: SessionCallback<number>): void {
    this.#read(callback, async () => (await this.#handle.keys({ prefix: this.#prefix })).length)
  }

  /** Destroys all sessions. Many sessions take several writes. */
  clear (callback?: SessionCallback): void {
    this.#write(callback, async () => { await deletePrefix(this.#handle, this.#prefix) })
  }

  /** Destroys the session of a request, and gives it a new one. For express-session. */
  regenerate (request: object, callback?: SessionCallback): void {
    this.#write(callback, async () => {
      await this.#sessions.destroy((request as SessionRequest).sessionID).finally(() => { this.#generate(request) })
    })
  }

  /** Like `get`, but returns a session with the methods of express-session, or undefined. */
  load<Session = Record<string, unknown>> (id: string, callback: SessionCallback<Session>): void {
    const request = { sessionID: id, sessionStore: this, headers: {} }
    this.#read(callback, async () => {
      const data = await this.#sessions.get(id)
      return data === null ? undefined : this.createSession<Session>(request, data)
    })
  }

  /** Gives a request the session that `get` has returned. For express-session. */
  createSession<Session = Record<string, unknown>> (request: object, data: object): Session {
    const classes = this.#classes ??= this.#findClasses(request)
    const { expires, originalMaxAge, ...settings } = (data as SessionData).cookie ?? {}
    // The setter of `expires` computes another `originalMaxAge`, so that comes last.
    const cookie: unknown = Object.assign(Object.create(classes.cookie), { path: '/', httpOnly: true }, settings, {
      expires: typeof expires === 'string' ? new Date(expires) : expires ?? null, originalMaxAge
    })
    const session = new classes.Session(request, Object.assign(data, { cookie }))
    this.#sessions.copied(data, session)
    Object.assign(request, { session })
    return session as Session
  }

  /** Takes the classes of express-session from a new session. An import would make programs with Fastify install that package. */
  #findClasses (request: object): SessionClasses {
    const probe = Object.create(request) as SessionRequest
    this.#generate(probe)
    const { constructor, cookie } = probe.session
    return { Session: constructor as SessionClasses['Session'], cookie: Object.getPrototypeOf(cookie) as object }
  }

  #generate (request: object): void {
    const { generate } = this as WithGenerate
    if (generate === undefined) throw new InvalidArgumentError('No express-session uses this store yet: pass it to session() first')
    generate.call(this, request)
  }

  /** Needs a callback, because a program that awaits the call would get undefined, and take it for a missing session. */
  #read<Result> (callback: SessionCallback<Result>, run: () => Promise<Result | undefined>): void {
    if (typeof callback !== 'function') {
      throw new InvalidArgumentError(`RaftmeshSessionStore needs a callback, got ${describe(callback)}: its methods return no promise`)
    }
    // Not within the promise, so that an exception of the callback is an uncaught one.
    run().then(
      value => { process.nextTick(callback, null, value) },
      (error: unknown) => { process.nextTick(callback, notMissing(error as Error)) })
  }

  #write (callback: SessionCallback | undefined, run: () => Promise<undefined>): void {
    this.#read(callback ?? (error => { if (error !== null) this.#reportLost(error) }), run)
  }

  #reportLost (error: Error): void {
    if (this.listenerCount('error') > 0) this.emit('error', error)
    else emitWarning(`A session may not have been saved or destroyed: ${messageOf(error)}`, 'RAFTMESH_SESSION')
  }
}

class SessionEndedError extends ConflictError {
  readonly code = 'ENOENT'

  constructor () { super('The session was destroyed, regenerated or has expired: nothing was saved') }
}

/** Both packages take the code `ENOENT` for a missing session, but a failed disk can have it too. */
function notMissing (error: Error & { readonly code?: unknown }): Error {
  if (error.code !== 'ENOENT' || error instanceof SessionEndedError) return error
  return new UnavailableError(`The store of sessions has failed: ${error.message}`, { cause: error })
}
