import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import fastifyCookie from '@fastify/cookie'
import fastifySession from '@fastify/session'
import express from 'express'
import expressSession from 'express-session'
import fastify from 'fastify'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { RaftmeshSessionStore } from '../../src/addons/express-session/index.js'
import { ClosedError, InvalidArgumentError, InvalidValueError, UnavailableError } from '../../src/index.js'
import { testMesh } from '../../src/testing/index.js'
import { serve } from './serve.js'
import type { KeyValue } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

const secret = 'a secret with more than thirty-two characters'
const HOUR = 3_600_000

interface Session {
  user?: string
  note?: string
  cookie: { maxAge?: number | null }
  regenerate: (callback: (error: unknown) => void) => unknown
  destroy: (callback: (error: unknown) => void) => unknown
}
type Query = Record<string, string | undefined>

/** A request with `hold` waits here after it has loaded its session. */
let gate: { reached: PromiseWithResolvers<void>, open: PromiseWithResolvers<void> }

async function route (request: { session: Session }, { login, logout, note, remember, hold }: Query): Promise<object> {
  if (hold !== undefined) {
    gate.reached.resolve()
    await gate.open.promise
  }
  if (login !== undefined) {
    await promisify(request.session.regenerate).call(request.session)
    request.session.user = login
  }
  if (note !== undefined) request.session.note = note
  if (remember !== undefined) request.session.cookie.maxAge = Number(remember)
  if (logout === undefined) return { user: request.session.user, note: request.session.note }
  await promisify(request.session.destroy).call(request.session)
  return {}
}

type Start = (store: RaftmeshSessionStore, maxAge: number | undefined) => Promise<string>

const withExpress = (resave: boolean): Start => async (store, maxAge) => await serve(express()
  .use(expressSession({ store, secret, resave, saveUninitialized: false, rolling: true, cookie: { maxAge } }))
  .use(async (request, response) => { response.json(await route(request as { session: Session }, request.query as Query)) })
  .use(((_error, _request, response, _next) => { response.sendStatus(503) }) as express.ErrorRequestHandler))

const withFastify: Start = async (store, maxAge) => {
  const app = fastify({ forceCloseConnections: true })
  await app.register(fastifyCookie).register(fastifySession, { store, secret, saveUninitialized: false, cookie: { maxAge, secure: false } })
  app.get('/', async request => await route(request as { session: Session }, request.query as Query))
  app.setErrorHandler(async (_error, _request, reply) => await reply.code(503).send())
  onTestFinished(async () => { await app.close() })
  return await app.listen({ port: 0, host: '127.0.0.1' })
}

let mesh: TestMesh
let handles: KeyValue[]
let prefixes = 0
beforeAll(async () => {
  mesh = await testMesh({ nodes: 3 })
  handles = [mesh.at(0).cluster, mesh.at(1).cluster, await mesh.client()]
})
afterAll(async () => { await mesh[Symbol.asyncDispose]() })

const rowsOf = async (prefix: string) => (await handles[0].scan({ prefix, ttls: true })).rows

describe.each([['express-session', withExpress(true)], ['express-session without resave', withExpress(false)], ['Fastify', withFastify]])('%s', (_name, start) => {
  /** Starts three replicas. `visit` is a browser that keeps its cookie for good, and `replay` one that has kept an earlier cookie. */
  async function site (maxAge: number | undefined, on = handles) {
    const prefix = `site-${++prefixes}/`
    const urls = await Promise.all(on.map(async handle => await start(new RaftmeshSessionStore(handle, { prefix }), maxAge)))
    let cookie = ''
    const send = async (replica: number, query: string, sent: string, keeps: boolean): Promise<unknown> => {
      const response = await fetch(`${urls[replica % urls.length]}/?${query}`, { headers: { cookie: sent } })
      const given = response.headers.getSetCookie().at(-1)?.split(';')[0]
      if (keeps && given?.endsWith('=') === false) cookie = given
      return response.ok ? await response.json() : response.status
    }
    return {
      visit: async (replica: number, query = '') => await send(replica, query, cookie, true),
      replay: (sent = cookie) => async (replica: number, query = '') => await send(replica, query, sent, false),
      rows: async () => await rowsOf(prefix),
      /** Begins a request that has loaded its session. The returned function lets it end. */
      async held (replica: number, query = '') {
        gate = { reached: Promise.withResolvers(), open: Promise.withResolvers() }
        const response = send(replica, `hold&${query}`, cookie, false)
        await gate.reached.promise
        return async () => { gate.open.resolve(); await response }
      }
    }
  }

  it('shares logins, changes and logouts between replicas', async () => {
    const { visit, replay, rows } = await site(HOUR)
    expect(await visit(0)).toEqual({})
    await visit(0, 'login=ann')
    await visit(1, 'note=é')
    for (const replica of [0, 1, 2]) expect(await visit(replica)).toEqual({ user: 'ann', note: 'é' })
    const stolen = replay()
    await visit(2, 'logout')
    for (const replica of [0, 1, 2]) expect(await stolen(replica)).toEqual({})
    expect(await rows()).toEqual([])
  })

  it.each(['', 'note=late', `remember=${5 * HOUR}`])('lets no late request with "%s" undo a logout', async query => {
    const { visit, held, replay, rows } = await site(HOUR)
    await visit(0, 'login=ann')
    const [stolen, finish] = [replay(), await held(1, query)]
    await visit(2, 'logout')
    await finish()
    expect([await stolen(0), await rows()]).toEqual([{}, []])
  })

  it('lets no late request undo a new login', async () => {
    const { visit, held, replay } = await site(HOUR)
    await visit(0, 'login=ann')
    const [earlier, finish] = [replay(), await held(1, 'note=late')]
    await visit(2, 'login=bob')
    await finish()
    expect([await visit(0), await earlier(0)]).toEqual([{ user: 'bob' }, {}])
  })

  it('saves a late change of a session that goes on', async () => {
    const { visit, held } = await site(HOUR)
    await visit(0, 'login=ann')
    const finish = await held(1, 'note=late')
    await visit(2, 'note=early')
    await finish()
    expect(await visit(0)).toEqual({ user: 'ann', note: 'late' })
  })

  it.each([HOUR, undefined])('only reads an unchanged session, with a maxAge of %s', async maxAge => {
    const { visit, rows } = await site(maxAge)
    await visit(0, 'login=ann')
    const [{ ttl }] = await rows()
    const spies = handles.map(handle => [vi.spyOn(handle, 'read'), vi.spyOn(handle, 'txn')])
    onTestFinished(() => { vi.restoreAllMocks() })
    for (let i = 0; i < 30; i++) await visit(i)
    const [reads, writes] = [0, 1].map(kind => spies.reduce((sum, pair) => sum + pair[kind].mock.calls.length, 0))
    expect(reads).toBe(30)
    // express-session rarely computes a maxAge that is a millisecond shorter, which is a change.
    expect(writes).toBeLessThan(3)
    expect(ttl).toBeGreaterThan(maxAge ?? 24 * HOUR)
    expect(ttl).toBeLessThan(1.1 * (maxAge ?? 24 * HOUR))
  })

  it('keeps a session that is used, without a write of its value, and then lets it end', async () => {
    const maxAge = 1_000
    const { visit, rows } = await site(maxAge)
    let askedAt = Date.now()
    await visit(0, 'login=ann')
    const until = askedAt + 1.5 * maxAge
    for (let replica = 0; askedAt < until; replica++) {
      const lastsUntil = askedAt + maxAge
      await sleep(120)
      askedAt = Date.now()
      const found = await visit(replica)
      // A machine that has stalled for the whole lifetime proves nothing.
      if (Date.now() > lastsUntil) return
      expect(found).toEqual({ user: 'ann' })
    }
    await expect.poll(rows, { timeout: 30_000 }).toEqual([])
    expect(Date.now()).toBeGreaterThanOrEqual(askedAt + maxAge)
    expect(await visit(0)).toEqual({})
  })

  it.each([['longer', 100 * HOUR], ['shorter', HOUR / 10]])('stores a %s maxAge, which a late request keeps', async (_which, maxAge) => {
    const { visit, held, rows } = await site(HOUR)
    await visit(0, 'login=ann')
    const finish = await held(1)
    await visit(2, `remember=${maxAge}`)
    await finish()
    await visit(0)
    expect((await rows())[0].ttl as number / maxAge).toBeCloseTo(1.05, 1)
  })

  it('fails a request whose session cannot be read', async () => {
    const client = await mesh.client()
    const { visit } = await site(HOUR, [handles[0], client])
    await visit(0, 'login=ann')
    await client.close()
    expect([await visit(1), await visit(0)]).toEqual([503, { user: 'ann' }])
  })
})

describe('the store', () => {
  interface Data { user?: string, cookie: { originalMaxAge?: number, expires?: string | Date } }

  function open (handle = handles[2]) {
    const prefix = `store-${++prefixes}/`
    const store = new RaftmeshSessionStore(handle, { prefix, ttl: '2h' })
    const call = <T>(method: keyof typeof store) => promisify(store[method] as () => void).bind(store) as (...args: unknown[]) => Promise<T>
    return { store, prefix, call, get: call<Data>('get'), set: call('set'), touch: call('touch'), destroy: call('destroy') }
  }
  const cookieFor = (ms: number, originalMaxAge = ms): Data['cookie'] => ({ originalMaxAge, expires: new Date(Date.now() + ms) })
  const leftOf = ({ cookie }: Data): number => new Date(cookie.expires as string).getTime() - Date.now()

  it('returns the expiry of the last touch, which keeps the value and a change of another request', async () => {
    const { get, set, touch, prefix } = open()
    await set('a', { user: 'ann', cookie: cookieFor(HOUR / 10, HOUR) })
    const [first, second] = [await get('a'), await get('a')]
    expect(leftOf(first) / HOUR).toBeCloseTo(0.1, 1)
    await set('a', Object.assign(second, { user: 'bob' }))
    const [{ version }] = await rowsOf(prefix)
    await touch('a', Object.assign(first, { cookie: cookieFor(HOUR) }))
    const now = await get('a')
    expect([now.user, (await rowsOf(prefix))[0].version]).toEqual(['bob', version])
    expect(leftOf(now) / HOUR).toBeCloseTo(1, 1)
  })

  it('does not let the change of a slow request shorten a session that was renewed', async () => {
    const { get, set, touch } = open()
    await set('a', { cookie: cookieFor(HOUR / 10, HOUR) })
    const slow = await get('a')
    await touch('a', { cookie: cookieFor(HOUR) })
    await set('a', Object.assign(slow, { user: 'ann' }))
    expect(leftOf(await get('a')) / HOUR).toBeCloseTo(1, 1)
  })

  it('lets no save of an old object shorten a session, as that of a socket', async () => {
    const { get, set, touch } = open()
    await set('a', { cookie: cookieFor(HOUR) })
    const old = Object.assign(await get('a'), { cookie: cookieFor(-HOUR, HOUR) })
    for (const [save, user] of [[set, 'ann'], [set, 'bob'], [set, 'bob'], [touch, 'bob']] as const) {
      await save('a', Object.assign(old, { user }))
      expect(leftOf(await get('a')) / HOUR).toBeCloseTo(1, 1)
    }
    await set('a', Object.assign(old, { cookie: cookieFor(0) }))
    expect(await get('a')).toBeNull()
  })

  it('fails the change of a session that has expired since it was loaded', async () => {
    const { get, set } = open()
    const session = { cookie: cookieFor(50) }
    await set('a', session)
    await expect.poll(async () => await get('a'), { timeout: 30_000 }).toBeNull()
    await expect(set('a', Object.assign(session, { user: 'ann' }))).rejects.toThrow('its changes were not saved')
  })

  it('revives no session of a list, and refuses a ttl without a unit', async () => {
    const { get, set, destroy, call } = open()
    await set('a', { cookie: {} })
    const [listed] = await call<Data[]>('all')()
    await destroy('a')
    await set('a', listed)
    expect(await get('a')).toBeNull()
    for (const ttl of [86_400, '86400']) expect(() => new RaftmeshSessionStore(handles[0], { ttl: ttl as string })).toThrow('write "86400s"')
  })

  it('tells a loaded session from a new one with the same id', async () => {
    const { get, set, touch, destroy } = open()
    const created = { user: 'ann', cookie: {} }
    await Promise.all([set('a', created), destroy('a'), set('a', Object.assign(created, { user: 'again' }))])
    await touch('a', { cookie: cookieFor(HOUR) })
    expect(await get('a')).toBeNull()
    await set('a', { user: 'bob', cookie: {} })
    await set('a', Object.assign(created, { user: 'late' }))
    await set('b', created)
    expect([await get('a'), await get('b')]).toEqual([{ user: 'bob', cookie: {} }, { user: 'late', cookie: {} }])
  })

  it('writes a session again after a failed write, even if it looks unchanged', async () => {
    const client = await mesh.client()
    const { get, set } = open(client)
    await set('a', { user: 'ann', cookie: {} })
    const [session, txn] = [await get('a'), client.txn.bind(client)]
    vi.spyOn(client, 'txn').mockImplementationOnce(async request => { await txn(request); throw new UnavailableError('lost') })
    await expect(set('a', Object.assign(session, { user: 'bob' }))).rejects.toThrow('lost')
    await set('a', Object.assign(session, { user: 'ann' }))
    expect((await get('a')).user).toBe('ann')
  })

  it('keeps a fixed expiry, and stores no session that has expired', async () => {
    const { get, set } = open()
    const expires = new Date(Date.now() + HOUR).toISOString()
    await set('a', { cookie: { expires } })
    expect(await get('a')).toEqual({ cookie: { expires } })
    await set('a', { cookie: cookieFor(-1, HOUR) })
    expect(await get('a')).toBeNull()
  })

  it('lists, counts and clears its sessions, and the calls of one turn share an entry', async () => {
    const { set, call, prefix } = open(handles[0])
    await handles[0].set(`${prefix.slice(0, -1)}-other`, 'stays')
    const before = await mesh.at(0).cluster.barrier()
    await Promise.all(Array.from({ length: 50 }, async (_, i) => await set(`s${i}`, { user: String(i), cookie: {} })))
    expect(await mesh.at(0).cluster.barrier() - before).toBeLessThan(5)
    expect([await call('length')(), (await call<Data[]>('all')())[0]]).toEqual([50, { id: 's0', user: '0', cookie: {} }])
    await call('clear')()
    expect(await handles[0].keys({ prefix: prefix.slice(0, -1) })).toEqual([`${prefix.slice(0, -1)}-other`])
  })

  it('loads a session of express-session outside a request', async () => {
    const { store, set, get, call } = open()
    expressSession({ store, secret, resave: false, saveUninitialized: false })
    await set('a', { user: 'ann', cookie: cookieFor(HOUR) })
    const session = await call<expressSession.Session>('load')('a')
    expect([session.id, session.cookie.originalMaxAge, session.cookie.expires]).toEqual(['a', HOUR, expect.any(Date)])
    await promisify(session.save).call(Object.assign(session, { user: 'bob' }))
    expect([(await get('a')).user, await call('load')('b')]).toEqual(['bob', undefined])
  })

  it('takes no failure for a missing session, and reports a write without a callback', async () => {
    const client = await mesh.client()
    const { store, get, prefix } = open(client)
    await client.set(`${prefix}a`, 'no JSON')
    await expect(get('a')).rejects.toThrow(InvalidValueError)
    expect(() => { store.get('a', undefined as never) }).toThrow(InvalidArgumentError)
    vi.spyOn(client, 'read').mockRejectedValueOnce(Object.assign(new Error('no file'), { code: 'ENOENT' }))
    await expect(get('a')).rejects.not.toMatchObject({ code: 'ENOENT' })
    await client.close()
    store.destroy('a')
    expect(await once(store, 'error')).toEqual([expect.any(ClosedError)])
  })
})
