/**
 * Elects one of several instances of a service to do the work, while others observe who it is. This leader belongs to the program. The
 * leader of the Raft group can be another member.
 *
 *     npm run build && node dist/examples/leader-election/main.js
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from 'raftmesh'
import type { Cluster, RaftNode } from 'raftmesh'

const text = (value: Uint8Array): string => new TextDecoder().decode(value)
const seen: string[] = []

type Observer = ReturnType<ReturnType<Cluster['election']>['observe']>

/** Prints each leader until there is none. */
async function observe (observer: Observer): Promise<void> {
  for await (const leader of observer) {
    seen.push(leader === undefined ? 'nobody' : text(leader.value))
    console.log(leader === undefined ? 'observer: nobody leads' : `observer: ${text(leader.value)} leads, token ${leader.token}`)
    if (leader === undefined) return
  }
}

async function instance (name: string, cluster: Cluster, work: () => Promise<void>): Promise<void> {
  const retire = new AbortController()
  await cluster.election('printer').lead(name, async leadership => {
    // Work of the leader must stop when `leadership.signal` aborts. The fence makes a write fail if somebody else leads by then.
    await cluster.txn({ compare: [leadership.fence()], then: [{ type: 'set', key: 'last-leader', value: name }] })
    await work()
    await leadership.proclaim(`${name}, about to resign`)
    // Without this, the instance would campaign again, until its node shuts down.
    retire.abort()
  }, { ttl: 5_000, signal: retire.signal })
}

const directory = await mkdtemp(join(tmpdir(), 'raftmesh-election-'))

async function run (): Promise<void> {
  const listen = ['/ip4/127.0.0.1/tcp/0']
  await using a = await createNode({ dataDir: join(directory, 'a'), listen })
  const bootstrap = a.addresses()
  await using b = await createNode({ dataDir: join(directory, 'b'), listen, bootstrap })
  await using c = await createNode({ dataDir: join(directory, 'c'), listen, bootstrap })
  const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } as const
  const joined = async (node: RaftNode): Promise<Cluster> => await node.join('/raft/service', options)
  const [one, two, three] = await Promise.all([joined(a), joined(b), joined(c)])
  for (const cluster of [one, two, three]) await cluster.waitForLeader({ signal: AbortSignal.timeout(30_000) })

  const observer = three.election('printer').observe({ signal: AbortSignal.timeout(30_000) })
  const now = await observer.next()
  if (now.value !== undefined) throw new Error('There is a leader already')
  const observed = observe(observer)
  let second: Promise<void> | undefined
  await instance('first', one, async () => {
    second = instance('second', two, async () => {})
    // Wait until the second candidate is in line, so that the first resigns only then.
    while ((await three.scan({ prefix: '\0election/printer\0' })).rows.length < 2);
  })
  await second
  await observed

  const expected = ['first', 'first, about to resign', 'second', 'second, about to resign', 'nobody']
  if (seen.join() !== expected.join()) throw new Error(`The observer saw ${seen.join(' → ')}`)
  console.log(`the observer saw: ${seen.join(' → ')}`)
}

try {
  await run()
} finally {
  await rm(directory, { recursive: true, force: true })
}
