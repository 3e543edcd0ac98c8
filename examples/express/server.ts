/** One replica of an Express application that keeps all of its shared state in raftmesh. README.md has its routes and settings. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import { Server } from 'socket.io'
import { RaftmeshRateLimitStore } from 'raftmesh/express-rate-limit'
import { RaftmeshSessionStore } from 'raftmesh/express-session'
import { createAdapter } from 'raftmesh/socket.io'
import { BusyError, NoLeaderError, spawnNode, UnavailableError, UnknownOutcomeError } from 'raftmesh/spawn'
import type { ErrorRequestHandler, Request } from 'express'

declare module 'express-session' {
  interface SessionData { user: string }
}
interface Job { id: string, user: string, text: string }

const { DATA_DIR = './data', LISTEN = '127.0.0.1:4001', PEERS = LISTEN, HOST = '127.0.0.1', PORT = '3000', PROXIES = '0' } = process.env
const { KEY, SESSION_SECRET, FOUND } = process.env
if (!KEY || !SESSION_SECRET) throw new Error('Set KEY and SESSION_SECRET, each to a result of "npx raftmesh keygen"')

const node = await spawnNode({ dataDir: DATA_DIR, listen: [LISTEN], bootstrap: PEERS.split(','), waitForDataDir: '10s' })
node.addEventListener('failed', ({ detail: error }) => {
  // Keep running if the data directory was deleted: this process may have the last copy.
  if (!('code' in error && error.code === 'RAFTMESH_DATA_DIRECTORY')) process.exit(1)
})
const cluster = await node.join('/raft/app', {
  encryptionKey: KEY,
  bootstrap: FOUND ? { mode: 'expect', expect: Number(FOUND) } : { mode: 'join' }
})
const jobs = cluster.json<Job>().queue('jobs')
const results = cluster.json<{ words: number }>()
const isOutage = (error: unknown): boolean =>
  [NoLeaderError, UnavailableError, UnknownOutcomeError, BusyError].some(type => error instanceof type)

const sessions = session({
  store: new RaftmeshSessionStore(cluster),
  secret: SESSION_SECRET,
  resave: false,
  saveUninitialized: false,
  cookie: { maxAge: 24 * 60 * 60_000, sameSite: 'lax', secure: 'auto' }
})
const loginLimit = rateLimit({ store: new RaftmeshRateLimitStore(cluster, { prefix: 'login-limit/' }), windowMs: 15 * 60_000, limit: 10 })

const app = express().set('trust proxy', Number(PROXIES))
const http = createServer(app)
// With WebSockets alone, the load balancer needs no sticky sessions.
const io = new Server(http, { adapter: createAdapter(cluster), transports: ['websocket'] })

app.get('/ready', (_request, response) => { response.sendStatus(node.isReady() ? 200 : 503) })
app.use(express.json(), sessions)

app.post('/login', loginLimit, async (request, response) => {
  const user: unknown = request.body?.user // check a password here
  if (typeof user !== 'string' || !/^\w{1,40}$/.test(user)) return response.sendStatus(400)
  await promisify(request.session.regenerate).call(request.session)
  request.session.user = user
  await promisify(request.session.save).call(request.session) // before the response, so that a failed write is no login
  return response.json({ user })
})

// The routes below need a login.
app.use((request, response, next) => { if (request.session.user === undefined) response.sendStatus(401); else next() })

app.get('/me', (request, response) => { response.json({ user: request.session.user }) })

app.post('/logout', async (request, response) => {
  await promisify(request.session.destroy).call(request.session)
  io.in(`session/${request.sessionID}`).disconnectSockets()
  response.sendStatus(204)
})

// The caller chooses the id, so it can repeat the request after a 503 without adding a second job.
app.put('/jobs/:id', async ({ params: { id }, body, session: { user = '' } }, response) => {
  if (typeof body?.text !== 'string' || id.length > 40) return response.sendStatus(400)
  await jobs.push({ id, user, text: body.text }, { id: `${user}/${id}` })
  return response.sendStatus(202)
})

app.get('/jobs/:id', async ({ params: { id }, session: { user } }, response) => {
  const result = await results.get(`results/${user}/${id}`)
  return result === undefined ? response.sendStatus(404) : response.json(result)
})

app.use(((error, _request, response, next) => {
  if (isOutage(error) && !response.headersSent) response.sendStatus(503)
  else next(error)
}) satisfies ErrorRequestHandler)

io.engine.use(sessions)
io.use((socket, next) => { next((socket.request as Request).session.user === undefined ? new Error('Log in first') : undefined) })
io.on('connection', socket => {
  const { sessionID, session: { user } } = socket.request as Request
  void socket.join([`session/${sessionID}`, `user/${user}`])
  socket.on('say', (text: unknown) => { if (typeof text === 'string') io.emit('said', { user, text: text.slice(0, 1_000) }) })
})

async function shutDown (): Promise<void> {
  await node.raft.drain({ grace: '10s' }) // running jobs finish, while requests and broadcasts still work
  setTimeout(() => { http.closeAllConnections() }, 5_000) // a proxy that keeps its connections busy would hold the server open
  await io.close() // closes the HTTP server too
  await node.shutdown()
  process.exit(0)
}
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => { void shutDown() })

await once(http.listen(Number(PORT), HOST), 'listening')
process.send?.({ event: 'listening' }) // for main.ts

/** Repeats a step of the start until the group responds. After a restart of all replicas, the others may come much later. */
async function keepTrying (step: () => Promise<unknown>): Promise<unknown> {
  for (;;) {
    try {
      return await step()
    } catch (error) {
      if (!isOutage(error)) throw error
      console.error(`The start is delayed: ${String(error)}`)
      await sleep(1_000)
    }
  }
}

try {
  const clock = { name: 'clock', schedule: { every: '2s' }, delivery: 'at-most-once' } as const
  await keepTrying(async () => await cluster.cron.add(clock, { ifExists: 'replace' }))
  await keepTrying(async () => await cluster.cron.run('clock', ({ tick }) => { io.emit('tick', tick.toISOString()) }))
  process.send?.({ event: 'ready' })

  await jobs.consume(async item => {
    const { id, user, text } = item.value
    await sleep(500, undefined, { signal: item.signal }) // the work, which must be safe to repeat
    const result = { words: text.match(/\S+/g)?.length ?? 0 }
    await results.txn({ then: [{ type: 'set', key: `results/${user}/${id}`, value: result, ttl: '1d' }, { type: 'ack', item }] })
    io.to(`user/${user}`).emit('done', { id, ...result })
  }, { concurrency: 4, visibility: '10s', retry: { delay: '1s' } })
} catch (error) {
  // The code above handles a shutdown and a failed node.
  if (!node.raft.isDraining && node.raft.failure === undefined) throw error
}
