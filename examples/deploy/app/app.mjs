/**
 * A small shop with an embedded node, for kubernetes.yaml beside it. Port 8080 serves the probes and the preStop hook,
 * port 9464 the metrics, and port 3000 these routes:
 *
 *     PUT /orders/ID   stores an order
 *     POST /report     counts the orders, on one replica at a time
 */
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { spawnNode } from 'raftmesh/spawn'

const { DATA_DIR = '/var/lib/shop/data', PEERS = '', KEY = '', FOUND = '', REPLICAS = '3' } = process.env

// First of all, because process 1 of a container ignores a signal for which it has no handler.
const stopRequested = new Promise(resolve => process.on('SIGTERM', resolve).on('SIGINT', resolve))

const node = await spawnNode({ dataDir: DATA_DIR, listen: ['0.0.0.0:4001'], bootstrap: PEERS.split(',') })
node.addEventListener('failed', ({ detail: error }) => {
  console.error(error)
  // After the deletion of its directory, this process may have the last copy of the data.
  if (error.code !== 'RAFTMESH_DATA_DIRECTORY') process.exit(1)
})

/** Returns a server for a function that resolves with a status and a body. */
const serverOf = serve => createServer((request, response) => {
  serve(request).then(
    ([status, body]) => response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body)),
    error => {
      console.error(`${request.method} ${request.url}: ${error.message}`)
      response.writeHead(503).end()
    })
})
const server = serverOf(serveCustomer)
serverOf(servePlatform).listen(8080)

// Before join(), which waits for a group: a replica without one must report that.
await node.serveHttp({ metricsOnly: true, host: '0.0.0.0', port: 9464 })

/** Joins a namespace. Only a deploy that names it in FOUND may found its group. */
const join = (namespace, options) => node.join(namespace, {
  encryptionKey: KEY,
  bootstrap: FOUND.split(',').includes(namespace) ? { mode: 'expect', expect: Number(REPLICAS) } : { mode: 'join' },
  ...options
})

const [shop] = await Promise.all([
  join('/raft/shop')
  // The next version may add a namespace: join('/raft/mail', { optional: true })
])

async function servePlatform ({ method, url, socket }) {
  if (url === '/health') return [200]
  if (url === '/ready') return [server.listening && node.isReady() ? 200 : 503]
  if (url === '/safe-to-stop') return [(await node.safeToStop()).ok ? 200 : 503]
  // Only the preStop hook of this pod may take the turn to stop.
  if (url !== '/turn' || method !== 'PUT' || socket.remoteAddress !== socket.localAddress) return [404]
  if (!server.listening) return [503]
  try {
    await shop.set('pre-stop', '', { version: 0, ttl: '15s' })
    return [200]
  } catch (error) {
    if (error.name === 'ConflictError') return [412]
    throw error
  }
}

async function serveCustomer (request) {
  const id = /^\/orders\/([\w-]+)$/.exec(request.url)?.[1]
  if (request.method === 'PUT' && id !== undefined) {
    await shop.set(`orders/${id}`, await buffer(request))
    return [200, { id }]
  }
  if (request.method === 'POST' && request.url === '/report') return [200, await report()]
  return [404, { error: 'There is no such route' }]
}

async function report () {
  const lock = await shop.lock('report', { ttl: '10s' })
  try {
    const began = Date.now()
    const keys = await shop.keys({ prefix: 'orders/', signal: lock.signal })
    return { orders: keys.length, token: lock.token, began, ended: Date.now() }
  } finally {
    await lock.release()
  }
}

server.listen(3000)

await stopRequested
setTimeout(() => server.closeAllConnections(), 5_000) // a proxy that keeps its connections busy would hold the server open
await new Promise(resolve => server.close(resolve)) // first, because shutdown() does not know these requests
await node.shutdown({ grace: '10s' })
process.exit(0)
