import { listen } from './listener.js'
import type { Hono } from 'hono'
import type { WebSocketServer } from 'ws'
import type { Cluster } from 'raftmesh'
import type { Listener } from './listener.js'

export interface HttpService {
  readonly app: Hono
  /** Each `host:port` to listen on. */
  readonly addresses: ReadonlyArray<string | Listener>
  /** Absent for a server that runs alone. */
  readonly cluster?: Cluster
  /** Accepts the WebSockets of the app, if it has any. */
  readonly webSockets?: WebSocketServer
  /** Runs at the same time as the server. `signal` aborts when the server stops. */
  readonly background?: (signal: AbortSignal) => Promise<void>
}

/** How long running requests get to finish when the server stops, in ms. Streams are cut off after that. */
const GRACE_MS = 1_000

/**
 * Serves HTTP requests until Ctrl-C or SIGTERM, or until the program that started this one is gone. If the cluster fails, for example on a
 * full disk, the process ends with exit code 1, so that a supervisor restarts it.
 */
export async function serveUntilStopped ({ app, addresses, cluster, webSockets, background }: HttpService): Promise<void> {
  const stopped = new Promise<void>(resolve => {
    for (const event of ['SIGINT', 'SIGTERM', 'disconnect']) process.on(event, () => { resolve() })
    const fail = (error: Error): void => {
      console.error(`This node has failed: ${error.message}`)
      process.exitCode = 1
      resolve()
    }
    cluster?.addEventListener('failed', ({ detail }) => { fail(detail) })
    // Every call on a cluster that has failed already rejects with the reason.
    if (cluster?.state() === 'failed') cluster.waitForLeader().catch(fail)
  })
  const listeners = addresses.map(address => typeof address === 'string' ? { address } : address)
  const stops = await Promise.all(listeners.map(async listener => await listen(app, listener, webSockets)))
  report('listening', `on ${listeners.map(({ address, tls }) => `${tls?.isRequired === true ? 'https' : 'http'}://${address}`).join(' and ')}`)
  const stopping = new AbortController()
  const working = background?.(stopping.signal)
  const ready = cluster?.ready() ?? Promise.resolve()
  ready.then(() => { report('ready') }, (error: Error) => { console.warn(`This node did not become ready: ${error.message}`) })

  await stopped
  stopping.abort()
  const closed = stops.map(async stop => { await stop(GRACE_MS) })
  for (const socket of webSockets?.clients ?? []) socket.terminate()
  await Promise.all([...closed, working])
  // An open channel to the parent would keep this process alive.
  process.channel?.unref()
}

/** Prints the event, and sends it to the program that started this one, if that wants to know. */
function report (event: 'listening' | 'ready', detail = ''): void {
  console.log(event, detail)
  if (process.connected) process.send?.({ event, detail: null, at: performance.timeOrigin + performance.now() })
}
