/** One replica of an Express application, with its sessions and its rate limit in raftmesh or in Redis. */
import { once } from 'node:events'
import { promisify } from 'node:util'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import { serve } from '../../test/support/rpc.js'
import { keyOption } from '../support/key-option.js'
import { randomText } from '../support/random-value.js'
import type { AddressInfo } from 'node:net'
import type { Store as LimitStore } from 'express-rate-limit'

export type ExpressKind = 'createNode' | 'spawnNode' | 'redis'

/** `peers` are the addresses of the other nodes, or the URL of Redis. */
interface StartOptions { kind: ExpressKind, dataDir: string, peers: string[], encryptionKey?: string }
interface Stores { readonly sessions: session.Store, readonly limits: LimitStore }
interface Visitor { user?: string, profile?: string, visits?: number }

const MAX_AGE = 24 * 60 * 60_000
const PROFILE_BYTES = 200
const FILLED_AT_ONCE = 500

let openStores: () => Promise<Stores>
let sessions: session.Store

async function openRedis (url: string): Promise<Stores> {
  const [{ createClient }, { RedisStore }, limits] = await Promise.all([import('redis'), import('connect-redis'), import('rate-limit-redis')])
  const client = await createClient({ url }).connect()
  return { sessions: new RedisStore({ client }), limits: new limits.RedisStore({ sendCommand: async (...args) => await client.sendCommand(args) }) }
}

const methods = {
  /** Resolves with the address and the child process of a node. */
  start: async ({ kind, dataDir, peers, encryptionKey }: StartOptions): Promise<{ address?: string, childPid?: number }> => {
    if (kind === 'redis') {
      openStores = async () => await openRedis(peers[0])
      return {}
    }
    const start = kind === 'spawnNode' ? (await import('../../src/spawn/index.js')).spawnNode : (await import('../../src/index.js')).createNode
    const node = await start({ dataDir, bootstrap: peers })
    openStores = async () => {
      const { RaftmeshSessionStore } = await import('../../src/addons/express-session/index.js')
      const { RaftmeshRateLimitStore } = await import('../../src/addons/express-rate-limit/index.js')
      const cluster = await node.join('/raft/express', { bootstrap: { mode: 'expect', expect: 3 }, ...keyOption(encryptionKey) })
      await cluster.ready()
      return { sessions: new RaftmeshSessionStore(cluster), limits: new RaftmeshRateLimitStore(cluster) }
    }
    return { address: String(node.addresses().at(0)), childPid: 'pid' in node ? node.pid : undefined }
  },

  /** Resolves with the port. Each route responds with the user of its session. */
  listen: async (secret: string) => {
    const stores = await openStores()
    sessions = stores.sessions
    const visitor = (request: express.Request): Visitor => request.session as Visitor
    const respond: express.RequestHandler = (request, response) => { response.send(visitor(request).user) }
    const limit = rateLimit({ store: stores.limits, windowMs: 60_000, limit: 1_000, keyGenerator: request => request.sessionID })
    const server = express()
      .use(session({ store: sessions, secret, resave: false, saveUninitialized: false, cookie: { maxAge: MAX_AGE } }))
      .get('/unchanged', respond)
      .get('/limited', limit, respond)
      .get('/changed', (request, _response, next) => { visitor(request).visits = Math.random(); next() }, respond)
      .listen(0, '127.0.0.1')
    // The systems take turns, and a connection must not end just when it is used again.
    server.keepAliveTimeout = 0
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  },

  /** Stores sessions whose user is their id. */
  fill: async (ids: string[]) => {
    const set = promisify(sessions.set.bind(sessions))
    for (let first = 0; first < ids.length; first += FILLED_AT_ONCE) {
      await Promise.all(ids.slice(first, first + FILLED_AT_ONCE).map(async user => {
        const cookie = Object.assign(new session.Cookie(), { maxAge: MAX_AGE }, { originalMaxAge: MAX_AGE })
        await set(user, { cookie, user, profile: randomText(PROFILE_BYTES) } as session.SessionData)
      }))
    }
  }
}

export type ExpressMethods = typeof methods

serve(methods)
