import { setTimeout as sleep } from 'node:timers/promises'
import { io } from 'socket.io-client'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { RunningExample } from '../../../test/support/running-example.js'
import type { Socket } from 'socket.io-client'

const WAIT = { timeout: 60_000, interval: 100 }
/** The logins that the example allows. Its `main.ts` uses one, and its README another. */
const LIMIT = 10

let example: RunningExample
beforeAll(async () => {
  example = new RunningExample('express')
  await example.ready()
}, 180_000)
afterAll(async () => { await example.stop() })

async function send (replica: number, route: string, cookie = '', body?: object): Promise<Response> {
  const [method, path] = route.split(' ')
  const headers = { cookie, 'Content-Type': 'application/json' }
  return await fetch(example.nodes[replica].url + path, { method, headers, body: JSON.stringify(body) })
}

async function logIn (replica: number, user: string): Promise<{ cookie: string, remaining: number }> {
  const { status, headers } = await send(replica, 'POST /login', '', { user })
  expect(status).toBe(200)
  return { cookie: headers.getSetCookie()[0].split(';')[0], remaining: Number(headers.get('X-RateLimit-Remaining')) }
}

/** A client that reconnects to its replica, and records its events. */
function connect (replica: number, cookie: string): { socket: Socket, events: Array<[string, unknown]> } {
  const options = { transports: ['websocket'], extraHeaders: { cookie }, forceNew: true, reconnectionDelay: 100, reconnectionDelayMax: 500 }
  const socket = io(example.nodes[replica].url, options)
  const events: Array<[string, unknown]> = []
  socket.onAny((name: string, value: unknown) => events.push([name, value]))
  onTestFinished(() => { socket.close() })
  return { socket, events }
}

const next = async (socket: Socket, event: string): Promise<unknown> => await new Promise(resolve => socket.once(event, resolve))

it('shows a session that all replicas know, and runs the requests of its README', async () => {
  expect(example.output).toMatch(/\/me\n200 {"user":"ada"}[^]*\/logout\n204[^]*\/me\n401/)
  const [requests] = await example.readmeRequests()
  expect(await example.shell(requests).ended).toMatch(/{"user":"ada"}Accepted[^]*{"words":3}/)
})

it('survives a killed replica and a rolling deploy', async () => {
  const all = [0, 1, 2]
  const { cookie, remaining } = await logIn(0, 'grace')
  const clients = all.map(replica => connect(replica, cookie))
  const loggedOut: string[] = []
  let logins = LIMIT - remaining

  /** Checks everything but the jobs on these replicas, and adds a logout. */
  async function check (replicas: number[]): Promise<void> {
    await vi.waitFor(async () => {
      for (const replica of replicas) {
        expect(await (await send(replica, 'GET /me', cookie)).text()).toBe('{"user":"grace"}')
        expect(clients[replica].socket.connected).toBe(true)
      }
    }, WAIT)
    // A tick shows that the cron job goes on, and that each replica has subscribed again.
    await Promise.all(replicas.map(async replica => await next(clients[replica].socket, 'tick')))
    const texts = replicas.map(replica => `${logins} from ${replica}`)
    for (const [i, replica] of replicas.entries()) clients[replica].socket.emit('say', texts[i])
    const said = expect.arrayContaining(texts.map(text => ['said', { user: 'grace', text }]))
    await vi.waitFor(() => { for (const replica of replicas) expect(clients[replica].events).toEqual(said) }, WAIT)

    const guest = await logIn(replicas[0], 'guest')
    expect(guest.remaining).toBe(LIMIT - ++logins)
    const { socket } = connect(replicas[0], guest.cookie)
    await next(socket, 'connect')
    const disconnected = next(socket, 'disconnect')
    expect((await send(replicas[1], 'POST /logout', guest.cookie)).status).toBe(204)
    expect(await disconnected).toBe('io server disconnect')
    loggedOut.push(guest.cookie)
    for (const replica of replicas) for (const old of loggedOut) expect((await send(replica, 'GET /me', old)).status).toBe(401)
  }

  /** Ends a replica with a signal. The example starts it again. */
  async function restart (replica: number, signal: NodeJS.Signals, meanwhile = async (): Promise<void> => {}): Promise<void> {
    const { pid } = example.nodes[replica]
    // More jobs than the other replicas take at a time, so this one has some too.
    expect(await Promise.all(Array.from({ length: 16 }, async () => await submit(replica)))).not.toContain(false)
    process.kill(pid, signal)
    await example.until(new RegExp(`node ${replica + 1} ended \\(${signal === 'SIGKILL' ? signal : 'exit code 0'}\\)`))
    await meanwhile()
    await vi.waitFor(async () => {
      expect(example.nodes[replica].pid).not.toBe(pid)
      expect((await send(replica, 'GET /ready')).status).toBe(200)
    }, WAIT)
  }

  const accepted: string[] = []
  let submitted = 0
  async function submit (replica: number): Promise<boolean> {
    const id = String(submitted++)
    // Without a response, the replica is down.
    const response = await send(replica, `PUT /jobs/${id}`, cookie, { text: 'two words' }).catch(() => undefined)
    expect([202, 503, undefined]).toContain(response?.status)
    if (response?.status === 202) accepted.push(id)
    return response?.status === 202
  }

  await check(all)
  const loading = new AbortController()
  onTestFinished(() => { loading.abort() })
  const load = (async () => { for (let i = 0; !loading.signal.aborted; i++) await Promise.all([submit(i % 3), sleep(200)]) })()
  await Promise.all([load, (async () => {
    await restart(0, 'SIGKILL', async () => { await check([1, 2]) })
    for (const replica of all) await restart(replica, 'SIGTERM')
    await check(all)
    loading.abort()
  })()])

  for (const id of accepted) {
    await vi.waitFor(async () => { expect(await (await send(1, `GET /jobs/${id}`, cookie)).text(), id).toBe('{"words":2}') }, WAIT)
  }
  await submit(0)
  const done = ['done', { id: accepted.at(-1), words: 2 }]
  await vi.waitFor(() => { for (const { events } of clients) expect(events).toContainEqual(done) }, WAIT)
  expect(await next(connect(0, loggedOut[0]).socket, 'connect_error')).toMatchObject({ message: 'Log in first' })

  const attempts = await Promise.all(Array.from({ length: 12 }, async (_, i) => await send(i % 3, 'POST /login', '', { user: 'late' })))
  expect(attempts.map(({ status }) => status).sort()).toEqual(attempts.map((_, i) => i < LIMIT - logins ? 200 : 429))
}, 300_000)
