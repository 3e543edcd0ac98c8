import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ExactlyOnce, InvalidArgumentError, openCommandSession, TooLargeError } from '../../src/index.js'
import { testMesh } from '../../src/testing/index.js'
import type { Client, Cluster, Command, StateMachine } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

/** Its two numbers differ only in the middle of an `apply`. */
class Twins implements StateMachine {
  readonly state = new Uint8Array(2)

  async apply (commands: readonly Command[]): Promise<Uint8Array[]> {
    for (const { data } of commands) {
      const step = JSON.parse(Buffer.from(data).toString()) as number
      this.state[0] += step
      for (let i = 0; i < 5; i++) await setImmediate()
      this.state[1] += step
    }
    return commands.map(() => this.state)
  }

  async * snapshot (): AsyncGenerator<Uint8Array> { yield this.state }
  async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const piece of source) this.state.set(piece) }

  readonly query = (query: Uint8Array): Uint8Array => {
    const what = Buffer.from(query).toString()
    if (what === 'throw') throw new Error('no such table')
    if (what === 'await') return Promise.reject(new Error('too late')) as never
    return what === 'flood' ? new Uint8Array(64 << 20) : this.state
  }
}

const [ONE, READ] = [Buffer.from('1'), Buffer.from('read')]
const encryptionKey = randomBytes(32)
let mesh: TestMesh
let client: Client
let handles: Array<Cluster | Client>

beforeAll(async () => {
  const join = (): object => {
    const machine = new Twins()
    return { machine, query: machine.query, encryptionKey, admission: () => true }
  }
  mesh = await testMesh({ join })
  client = await mesh.client({ encryptionKey })
  handles = [...mesh.nodes.map(({ cluster }) => cluster), client]
}, 60_000)
afterAll(async () => { await mesh.close() })

it('a query sees the last write from every handle, and owns its answer', async () => {
  for (const handle of handles) {
    const { result } = await client.apply(ONE)
    ;(await handle.query(READ)).fill(0)
    expect(await handle.query(READ)).toEqual(result)
  }
})

it('queries append nothing to the log', async () => {
  const before = await client.barrier()
  for (let i = 0; i < 25; i++) await Promise.all(handles.map(async handle => await handle.query(READ)))
  // The group may still append a few entries of its own.
  expect(await client.barrier() - before).toBeLessThan(10)
})

it.each(['linearizable', 'lease', 'bounded', 'stale'] as const)('a %s query never sees half of an apply', async consistency => {
  const last = (await client.query(READ))[0] + 10
  const write = async (): Promise<void> => { for (let i = 0; i < 10; i++) await client.apply(ONE) }
  await Promise.all([write(), ...handles.map(async handle => {
    for (let seen = 0; seen < last; await setImmediate()) {
      const [first, second] = await handle.query(READ, { consistency })
      expect(second).toBe(first)
      seen = first
    }
  })])
})

it('a faulty query fails alone', async () => {
  for (const handle of handles) {
    await expect(handle.query(Buffer.from('throw'))).rejects.toThrow('has thrown: no such table')
    await expect(handle.query(Buffer.from('await'))).rejects.toThrow('must be synchronous')
    await expect(handle.query(Buffer.from('flood'))).rejects.toThrow(TooLargeError)
    await expect(handle.query('read' as never)).rejects.toThrow(InvalidArgumentError)
    expect(await handle.query(READ)).toHaveLength(2)
  }
})

it('a session sends nothing to a machine without the wrapper', async () => {
  for (const handle of handles) await expect(openCommandSession(handle)).rejects.toThrow('is not an ExactlyOnce')
  expect((await client.apply(ONE)).result).toHaveLength(2)
})

it('a wrapped machine refuses a plain command, and has no queries without the option', async () => {
  const members = await mesh.join('/raft/wrapped', () => ({ machine: new ExactlyOnce(new Twins()) }))
  for (const [i, handle] of [...members, await mesh.client({ namespace: '/raft/wrapped' })].entries()) {
    await expect(handle.apply(ONE)).rejects.toMatchObject({ outcome: 'refused', message: expect.stringContaining('openCommandSession') })
    expect((await (await openCommandSession(handle)).apply(ONE))[0]).toBe(i + 1)
    await expect(handle.query(READ)).rejects.toThrow('answers no queries')
  }
})

it('a machine that hides its wrapper keeps its sessions', async () => {
  const [member] = await mesh.join('/raft/hidden', () => {
    const inner = new ExactlyOnce(new Twins())
    return { machine: { apply: inner.apply.bind(inner), snapshot: inner.snapshot.bind(inner), restore: inner.restore.bind(inner) } }
  })
  expect((await (await openCommandSession(member)).apply(ONE))[0]).toBe(1)
})

it('a client needs the right to read the whole namespace', async () => {
  const { cluster } = await mesh.leader()
  const settle = async (): Promise<unknown> => await Promise.all(mesh.nodes.map(async node => await node.cluster.barrier()))
  await cluster.setRole('*', 'read')
  await settle()
  expect(await client.query(READ)).toHaveLength(2)
  await cluster.setRole('*', 'none', { prefix: 'secret/' })
  await settle()
  await expect(client.query(READ)).rejects.toMatchObject({ name: 'NotAuthorizedError' })
})

it('a member that is cut off answers only stale queries', async () => {
  const [alone, ...others] = mesh.nodes
  const before = await alone.cluster.query(READ)
  await mesh.partition([alone], others)
  await others[0].cluster.apply(ONE)
  expect(await alone.cluster.query(READ, { consistency: 'stale' })).toEqual(before)
  const fresh = alone.cluster.query(READ)
  await mesh.heal()
  expect((await fresh)[0]).toBe(before[0] + 1)
})
