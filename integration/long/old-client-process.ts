/** A client of an earlier version that uses keys, a watch, a lock, a queue and a ledger without a break, and records what it sees. */
import { EventEmitter, once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { serve } from '../../test/support/rpc.js'
import { importBuilt } from '../../test/compatibility/old-version.js'
import { writeAsHolder } from './lock-holder.js'
import { EXPECTED_ERRORS, KV, LEDGER, PADDING } from './ledger-member.js'
import type { Client, CommandSession, RaftNode } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

export interface Observations {
  /** Acknowledged writes, each of which was read back. The value is the key. */
  readonly written: Array<{ key: string, revision: number }>
  readonly watched: Array<{ key: string, revision: number }>
  /** Tokens of the lock's holders, in the order in which the group accepted their fenced writes. */
  readonly tokens: number[]
  /** Ids of the acknowledged pushes, and of the items that the consumer got. */
  readonly pushed: string[]
  readonly consumed: string[]
  /** Commands of the ledger with their results. */
  readonly applied: Array<{ text: string, result: number }>
}

export interface OldClientMethods {
  /** Starts the work. The queue has this `name`, and keys and commands begin with it. Resolves with the client's peer id. */
  start: (args: { checkout: string, name: string, bootstrap: string[] }) => Promise<string>
  /** Resolves when every kind of work has succeeded `count` more times. Rejects if one has failed. */
  progress: (count: number) => Promise<void>
  /** Returns what an operator's tool reads. The client needs the role `admin`. */
  inspect: (args: null) => Promise<{ roles: string[], voters: number, namespace: string }>
  /** Ends the work, after the watch and the consumer have caught up. */
  finish: (args: null) => Promise<Observations>
}

const STUCK_MS = 90_000

const tolerated: string[] = []
const seen: Observations = { written: [], watched: [], tokens: [], pushed: [], consumed: [], applied: [] }
const events = new EventEmitter()
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
const stopReaders = new AbortController()
let node: RaftNode | undefined
let writers: Array<Promise<void>> = []
let readers: Array<Promise<void>> = []
let isFinishing = false
let failure: unknown

function record<Kind extends keyof Observations> (kind: Kind, item: Observations[Kind][number]): void {
  (seen[kind] as unknown[]).push(item)
  events.emit('change')
}

function fail (error: unknown): void {
  if (!stopReaders.signal.aborted) failure ??= error
  events.emit('change')
}

/** Waits until `missing` returns no kind of work. */
async function waitFor (missing: () => string[]): Promise<void> {
  const deadline = setTimeout(() => {
    fail(new Error(`The client is stuck. No progress in: ${missing().join(', ')}. Last errors: ${tolerated.slice(-5).join('; ')}`))
  }, STUCK_MS)
  while (failure === undefined && missing().length > 0) await once(events, 'change')
  clearTimeout(deadline)
  if (failure !== undefined) throw failure
}

async function repeat (step: (round: number) => Promise<void>): Promise<void> {
  for (let round = 0; !isFinishing; round++) {
    await step(round).catch((error: Error) => {
      if (!EXPECTED_ERRORS.has(error.name)) throw error
      tolerated.push(String(error))
    })
    await pause(25)
  }
}

async function writeKey (client: Client, key: string): Promise<void> {
  const { revision } = await client.set(key, key)
  await client.txn({ compare: [{ key, value: PADDING }] })
  const value = await client.getText(key)
  if (value !== key) throw new Error(`The acknowledged key ${key} was read as ${value}`)
  record('written', { key, revision })
}

async function holdLock (client: Client): Promise<void> {
  const token = await writeAsHolder(client)
  if (token !== undefined) record('tokens', token)
}

async function push (client: Client, name: string, id: string): Promise<void> {
  await client.queue(name).push(id, { id })
  record('pushed', id)
}

async function applyCommand (session: CommandSession, command: string): Promise<void> {
  record('applied', { text: command, result: Number(text(await session.apply(Buffer.from(command + PADDING), { timeout: Infinity }))) })
}

const methods: OldClientMethods = {
  start: async ({ checkout, name, bootstrap }) => {
    const raftmesh = await importBuilt<Raftmesh>(checkout, 'index.js')
    node = await raftmesh.createNode({ bootstrap })
    const client = node.client(KV)
    const session = await raftmesh.openCommandSession(node.client(LEDGER))
    const { signal } = stopReaders
    const watch = await client.watch({ prefix: `${name}/`, signal })
    const follow = async (): Promise<void> => { for await (const { key, revision } of watch) record('watched', { key: text(key), revision }) }
    const consume = client.queue(name).consume(({ value }) => { record('consumed', text(value)) }, { concurrency: 4, visibility: 10_000, signal })
    readers = [follow(), consume].map(async work => { await work.catch(fail) })
    writers = [
      repeat(async round => { await writeKey(client, `${name}/${round}`) }),
      repeat(async () => { await holdLock(client) }),
      repeat(async () => { await holdLock(client) }),
      repeat(async round => { await push(client, name, `${name}/${round}`) }),
      repeat(async round => { await applyCommand(session, `${name}/${round}`) })
    ].map(async work => { await work.catch(fail) })
    return node.peerId.toString()
  },
  progress: async count => {
    const goals = Object.entries(seen).map(([kind, list]: [string, unknown[]]) => ({ kind, list, length: list.length + count }))
    await waitFor(() => goals.filter(({ list, length }) => list.length < length).map(({ kind }) => kind))
  },
  inspect: async () => {
    if (node === undefined) throw new Error('The client has not been started')
    await using client = node.client(KV)
    const [{ roles }, { members }, { namespace }] = await Promise.all([client.policy(), client.members(), client.stats()])
    return { roles: roles.map(({ role }) => role), voters: members.filter(({ voter }) => voter).length, namespace }
  },
  finish: async () => {
    isFinishing = true
    await Promise.all(writers)
    await waitFor(() => (seen.watched.at(-1)?.revision ?? 0) < (seen.written.at(-1)?.revision ?? 0) ? ['watched'] : [])
    await waitFor(() => {
      const consumed = new Set(seen.consumed)
      return seen.pushed.every(id => consumed.has(id)) ? [] : ['consumed']
    })
    stopReaders.abort()
    await Promise.all(readers)
    await node?.stop()
    return seen
  }
}

serve({ ...methods })
