/** Names and errors of a program that look like secrets. Messages hide them, but the program itself gets them whole. */
import { hash } from 'node:crypto'
import { inspect } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { InvalidValueError } from '../../src/index.js'
import { HIDDEN } from '../../src/secrets.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Cluster, RaftNode, StandardSchema, StateMachine } from '../../src/index.js'

const HASH = hash('sha256', 'a tenant', 'base64url')
const NS = `/raft/${HASH}`
const KEY = `orders/${HASH}/${HASH}`

class ChecksumError extends TypeError {}
const thrown = (): Error => new ChecksumError(`wrong checksum ${HASH}`)
const schemaOf = (validate: () => unknown): StandardSchema => ({ '~standard': { version: 1, vendor: 'test', validate } }) as StandardSchema
const failureOf = async (call: Promise<unknown>): Promise<Error> => await call.then(() => expect.unreachable(), (error: Error) => error)

describe.each(KINDS)('a node of %s', kind => {
  let nodes: Nodes
  let node: AnyNode
  let cluster: Cluster

  beforeAll(async () => {
    nodes = await Nodes.create()
    node = await nodes.add(kind, 'a')
    cluster = await node.join(NS, ALONE) as Cluster
    await cluster.set(KEY, 'no JSON')
  }, WAIT.timeout)
  afterAll(async () => { await nodes[Symbol.asyncDispose]() })

  it('gives an InvalidValueError its key, which no log shows', async () => {
    const view = cluster.json()
    const strict = cluster.json(schemaOf(async () => ({ issues: [{ message: 'wrong' }] })))
    await using lock = await cluster.lock('x')
    const errors = await Promise.all([
      view.get(KEY), view.set(KEY, NaN), strict.set(KEY, 1), view.update(KEY, () => 1), view.batch([{ type: 'set', key: KEY, value: NaN }]),
      view.txn({ compare: [{ key: KEY, value: NaN }] }), view.read(KEY).then(({ row }) => row?.value), cluster.increment(KEY),
      cluster.txn({ compare: [lock.fence()], then: [{ type: 'increment', key: KEY }] })
    ].map(failureOf))
    for (const error of errors) {
      expect(error).toBeInstanceOf(InvalidValueError)
      expect((error as InvalidValueError).key).toBe(KEY)
      expect(inspect(error, { depth: 9 }) + JSON.stringify(error)).not.toContain(HASH)
    }
    expect(errors[0].message).toContain(HIDDEN)
  })

  it('names no key if there is none, or it is unknown', async () => {
    const increments = cluster.txn({ then: [{ type: 'increment', key: 'a' }, { type: 'increment', key: KEY }] })
    for (const error of await Promise.all([increments, cluster.json().queue('q').push(NaN)].map(failureOf))) {
      expect(error).toBeInstanceOf(InvalidValueError)
      expect(error).not.toHaveProperty('key')
    }
  })

  it.each([thrown(), `wrong checksum ${HASH}`])('keeps what a schema or a getter has thrown as the cause: %s', async cause => {
    const fail = (): never => { throw cause }
    const calls = [cluster.json(schemaOf(fail)).set('a', 1), cluster.json().set('a', { get sum () { return fail() } })]
    for (const error of await Promise.all(calls.map(failureOf))) {
      expect(error.cause).toBe(cause)
      expect(error.message).toContain(`wrong checksum ${HIDDEN}`)
    }
  })

  it('hides a secret in the cause that it has made itself', async () => {
    const cycle: Record<string, unknown> = {}
    cycle[HASH] = cycle
    for (const value of [{ [HASH]: NaN }, cycle]) expect(inspect(await failureOf(cluster.json().set('a', value)))).not.toContain(HASH)
  })

  it('names the namespace in the fields of HTTP', async () => {
    const http = await nodes.mount(node)
    expect(await (await http.call('/v1/status')).text()).toContain(`"${NS}"`)
  })
})

it.each(['throws', 'rejects'])('keeps the error of a state machine that %s as the cause', async how => {
  await using nodes = await Nodes.create()
  const cause = thrown()
  const apply = how === 'throws' ? () => { throw cause } : async () => { throw cause }
  const machine: StateMachine = { apply, async * snapshot () {}, restore: async () => {} }
  const node = await nodes.add('createNode', 'a', { logger: keepingWarnings([]) }) as RaftNode
  const cluster = await node.join('/raft/own', { ...ALONE, machine })
  const error = await failureOf(cluster.apply(new Uint8Array(1)))
  const causes: unknown[] = []
  for (let next: unknown = error; next !== undefined; next = (next as Error).cause) causes.push(next)
  expect(causes.at(-1)).toBe(cause)
  expect(error.message).not.toContain(HASH)
})
