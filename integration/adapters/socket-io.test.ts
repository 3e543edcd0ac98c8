import { once } from 'node:events'
import { createServer } from 'node:http'
import { Server } from 'socket.io'
import { io as connect } from 'socket.io-client'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { BusyError, InvalidArgumentError, InvalidValueError } from '../../src/index.js'
import { createAdapter } from '../../src/addons/socket-io/index.js'
import { testMesh } from '../../src/testing/index.js'
import type { AddressInfo } from 'node:net'
import type { ServerOptions } from 'socket.io'
import type { Socket } from 'socket.io-client'
import type { KeyValue } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

interface Replica { readonly io: Server, readonly url: string, readonly errors: Error[] }
interface Visitor { readonly socket: Socket, readonly heard: unknown[][] }

const SOON = { timeout: 30_000, interval: 10 }

let mesh: TestMesh
let client: KeyValue
beforeAll(async () => {
  mesh = await testMesh({ nodes: 3 })
  client = await mesh.client()
})
afterAll(async () => { await mesh[Symbol.asyncDispose]() })

async function startReplica (handle: KeyValue, topic: string, options: Partial<ServerOptions> = {}): Promise<Replica> {
  const errors: Error[] = []
  const http = createServer()
  const io = new Server(http, { ...options, adapter: createAdapter(handle, { topic, onError: error => { errors.push(error) } }) })
  onTestFinished(async () => { await io.close() })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  return { io, errors, url: `http://127.0.0.1:${(http.address() as AddressInfo).port}` }
}

async function whenKnown (replicas: readonly Replica[], nsp = '/'): Promise<void> {
  const counts = async (): Promise<number[]> => await Promise.all(replicas.map(async ({ io }) => await io.of(nsp).adapter.serverCount()))
  await expect.poll(counts, SOON).toEqual(replicas.map(() => replicas.length))
}

/** Starts two replicas on members, and one on a client. */
async function startReplicas (topic: string, options?: Partial<ServerOptions>): Promise<Replica[]> {
  const handles = [mesh.at(0).cluster, mesh.at(1).cluster, client]
  const replicas = await Promise.all(handles.map(async handle => await startReplica(handle, topic, options)))
  await whenKnown(replicas)
  return replicas
}

async function visit ({ url }: Replica, nsp = '/'): Promise<Visitor> {
  const socket = connect(url + nsp, { transports: ['websocket'], forceNew: true, reconnection: false })
  onTestFinished(() => { socket.close() })
  const heard: unknown[][] = []
  socket.onAny((...event: unknown[]) => { if (event[0] !== 'who') heard.push(event) })
  socket.on('who', (answer: (id: unknown) => void) => { answer(socket.id) })
  await new Promise<void>((resolve, reject) => { socket.once('connect', resolve).once('connect_error', reject) })
  return { socket, heard }
}

const visitAll = async (replicas: readonly Replica[]): Promise<Visitor[]> => await Promise.all(replicas.map(async one => await visit(one)))
const idsOf = (visitors: readonly Visitor[]): unknown[] => visitors.map(({ socket }) => socket.id).sort()

async function expectHeard (visitors: readonly Visitor[], expected: unknown[][][]): Promise<void> {
  await expect.poll(() => visitors.map(({ heard }) => heard.length), SOON).toEqual(expected.map(({ length }) => length))
  expect(visitors.map(({ heard }) => heard.splice(0))).toEqual(expected)
}

/** Uses every kind of message once. */
async function expectWorking (replicas: readonly Replica[], visitors: readonly Visitor[]): Promise<void> {
  const [{ io }, ...others] = replicas
  const [first, second, third] = visitors.map(({ socket }) => socket.id as string)
  io.in([first, third]).socketsJoin('room')
  io.to('room').emit('in room')
  io.except('room').emit('outside')
  io.in(third).socketsLeave('room')
  io.to(['room', second]).emit('later')
  await expectHeard(visitors, [[['in room'], ['later']], [['outside'], ['later']], [['in room']]])
  expect((await io.timeout(20_000).emitWithAck('who') as string[]).sort()).toEqual(idsOf(visitors))
  expect((await others[1].io.fetchSockets()).map(({ id }) => id).sort()).toEqual(idsOf(visitors))
  for (const [i, other] of others.entries()) other.io.once('add', (number: number, answer: (sum: number) => void) => { answer(number + i) })
  expect((await io.serverSideEmitWithAck('add', 1) as number[]).sort()).toEqual([1, 2])
}

it('serves rooms, acknowledgements, fetchSockets and serverSideEmit on three replicas, also after a change of leader', async () => {
  const replicas = await startReplicas('all')
  const visitors = await visitAll(replicas)
  await expectWorking(replicas, visitors)
  expect(replicas.flatMap(({ errors }) => errors)).toEqual([])
  const old = await mesh.leader()
  await old.cluster.transferLeadership(mesh.at((old.index + 1) % 3).node.peerId)
  expect(await mesh.leader()).not.toBe(old)
  await expectWorking(replicas, visitors)
  replicas[0].io.disconnectSockets()
  await expect.poll(() => visitors.map(({ socket }) => socket.connected), SOON).toEqual([false, false, false])
})

it('broadcasts a burst in order, and binary and large values as they are', async () => {
  const replicas = await startReplicas('values')
  const visitors = await visitAll(replicas)
  const { io } = replicas[2]
  const burst = Array.from({ length: 2_000 }, (_, i) => ['number', i] as const)
  for (const event of burst) io.emit(...event)
  const text = 'x'.repeat(3 << 20)
  const odd = JSON.parse('{"__proto__":{"a":1},"type":"Buffer","data":[1]}') as unknown
  io.emit('values', { b: Buffer.from('b'), 1: [new Uint16Array([1, 2]).subarray(1), new ArrayBuffer(1)], at: new Date(0) }, text)
  io.emit('odd', odd)
  io.local.emit('local')
  const values = { b: Buffer.from('b'), 1: [Buffer.from(new Uint16Array([2]).buffer), Buffer.alloc(1)], at: new Date(0).toJSON() }
  const all = [...burst.map(event => [...event]), ['values', values, text], ['odd', odd]]
  await expectHeard(visitors, [all, all, [...all, ['local']]])
})

it('keeps more namespaces apart than there can be topics, and sends the last broadcast of one that closes', async () => {
  const replicas = await startReplicas('namespaces', { cleanupEmptyChildNamespaces: true })
  for (const { io } of replicas) {
    io.of(/^\/team-\d+$/).on('connection', socket => { socket.on('disconnect', () => { socket.nsp.emit('left') }) })
  }
  for (let i = 0; i < 1_100; i++) replicas[0].io.of(`/team-${i}`)
  const visitors = await Promise.all([visit(replicas[0], '/team-1099'), visit(replicas[1], '/team-1099'), visit(replicas[2], '/team-7')])
  await whenKnown(replicas.slice(0, 2), '/team-1099')
  replicas[0].io.emit('main')
  replicas[0].io.of('/team-1099').emit('last')
  replicas[0].io.of('/team-7').emit('seventh')
  await expectHeard(visitors, [[['last']], [['last']], [['seventh']]])
  visitors[1].socket.close()
  await expectHeard(visitors, [[['left']], [], []])
  expect(await replicas[0].io.of('/team-1099').adapter.serverCount()).toBe(1)
  expect(replicas.flatMap(({ errors }) => errors)).toEqual([])
})

it('serves its own sockets in an outage, bounds and reports what waits, and recovers even if it has started then', async () => {
  const cutOff = await mesh.client({ timeouts: { request: 1_000 } })
  const others = await Promise.all([0, 1].map(async i => await startReplica(mesh.at(i).cluster, 'outage')))
  await mesh.partition([cutOff], mesh.nodes)
  onTestFinished(async () => { await mesh.heal() })
  const late = await startReplica(cutOff, 'outage')
  const visitors = await visitAll([late, ...others])
  const [socket] = late.io.sockets.sockets.values()
  late.io.socketsJoin('here')
  late.io.to('here').emit('first')
  socket.emit('second')
  late.io.emit('third')
  await expectHeard(visitors, [[['first'], ['second'], ['third']], [], []])
  const large = Buffer.alloc(8 << 20)
  for (let i = 0; i < 8; i++) late.io.to('nobody').emit('large', large)
  await expect.poll(() => late.errors.filter(error => error instanceof BusyError).length, SOON).toBe(1)
  // The three small and eight large messages, and at least one subscription.
  await expect.poll(() => late.errors.length, SOON).toBeGreaterThanOrEqual(13)
  await mesh.heal()
  await whenKnown([late, ...others])
  await expectWorking([late, ...others], visitors)
})

it('reports what it cannot read, send or handle, and goes on', async () => {
  const [a, b] = await startReplicas('wrong')
  const visitor = await visit(b)
  const piece = (...parts: string[]): Buffer => Buffer.concat([
    Buffer.from([1, ...Buffer.alloc(15), 1]), ...parts.flatMap(part => [Buffer.from([0, 0, 0, part.length]), Buffer.from(part)])
  ])
  const wrong = [
    Buffer.alloc(0), Buffer.from('a text of another program'), piece(), piece('{'), piece('null'), piece('{"nsp":"/"}', '{"uid":"x","type":3}'),
    piece('{"nsp":"/","placeholder":"p"}', '{"uid":"x","type":9,"data":{"packet":["p"]}}')
  ]
  for (const bytes of wrong) await client.publish('wrong', bytes)
  b.io.on('fail', () => { throw new RangeError('of the program') })
  a.io.serverSideEmit('fail')
  a.io.serverSideEmit('unsendable', 1n)
  a.io.emit('still')
  await expectHeard([visitor], [[['still']]])
  expect(b.errors).toEqual([...wrong.map(() => expect.any(InvalidValueError)), expect.any(RangeError)])
  expect(a.errors).toContainEqual(expect.any(TypeError))
})

it('warns once without onError, and refuses the recovery of connections', async () => {
  const closed = await mesh.client()
  await closed.close()
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => { warn.mockRestore() })
  const io = new Server(createServer(), { adapter: createAdapter(closed) })
  for (let i = 0; i < 10; i++) io.emit('lost')
  await io.close()
  const warnings = warn.mock.calls.filter(([, options]) => JSON.stringify(options).includes('RAFTMESH_SOCKET_IO'))
  expect(warnings.filter(([text]) => String(text).includes('may not have reached'))).toHaveLength(1)
  expect(() => new Server({ adapter: createAdapter(client), connectionStateRecovery: {} })).toThrow(InvalidArgumentError)
})

it('sends its last messages when it closes, and leaves no listener and no heartbeat', async () => {
  const [a, b, c] = await startReplicas('closing')
  const visitor = await visit(a)
  c.io.emit('bye')
  await c.io.close()
  await expectHeard([visitor], [[['bye']]])
  await whenKnown([a, b])
  await Promise.all([a.io.close(), b.io.close()])
  expect(await client.publish('closing', '')).toBe(0)
  expect([a, b, c].flatMap(({ errors }) => errors)).toEqual([])
})
