/**
 * Three workers change one account, one at a time. Then a worker that holds a lock is paused, and tries to write after another worker has
 * got the lock. Its old token prevents that.
 *
 *     npm run build && node dist/examples/locks/main.js
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode, LockLostError } from 'raftmesh'
import type { Cluster } from 'raftmesh'

/** An external storage. It knows nothing about locks, but refuses tokens lower than the highest one that it has seen. */
class Storage {
  content = 'empty'
  private highest = 0
  write (content: string, token: number): boolean {
    if (token < this.highest) return false
    this.highest = token
    this.content = content
    return true
  }
}

const check = (holds: boolean, what: string): void => { if (!holds) throw new Error(`Check failed: ${what}`) }

async function takingTurns (members: readonly Cluster[]): Promise<void> {
  const order: number[] = []
  let inside = 0
  await Promise.all(members.map(async (cluster, worker) => {
    for (let round = 0; round < 2; round++) {
      // The lock is released at the end of the block, even after an error.
      await using lock = await cluster.lock('account', { ttl: 5_000 })
      check(++inside === 1, 'one at a time')
      console.log(`worker ${worker} has the lock, token ${lock.token}`)
      order.push(lock.token)
      await cluster.set('balance', String(Number(await cluster.getText('balance')) + 1))
      inside--
    }
  }))
  check(order.every((token, i) => i === 0 || token > (order[i - 1] ?? 0)), 'tokens rise')
  const balance = await members[0]?.getText('balance')
  check(balance === '6', `six payments make 6, not ${balance}`)
  console.log(`six payments, one at a time: balance ${balance}`)
}

async function pausedHolder ([paused, awake]: readonly Cluster[]): Promise<void> {
  if (paused === undefined || awake === undefined) throw new Error('This example needs two members')
  const storage = new Storage()
  const old = await paused.lock('report', { ttl: 1_000 })
  console.log(`the first worker has the lock, token ${old.token}; a second one waits`)
  const next = awake.lock('report', { ttl: 1_000 })

  // The lease of a paused process expires after its ttl. Revoking it has the same effect and is faster.
  await awake.leases.revoke((await awake.scan({ prefix: old.key })).rows[0]?.lease ?? 0)
  await using lock = await next
  console.log(`the second worker has the lock, token ${lock.token}, and writes`)
  check(storage.write('by the new holder', lock.token), 'the holder writes')

  // The first worker continues where it was paused, and has not checked its signal yet.
  check(!storage.write('by the old one', old.token), 'an old token is refused')
  console.log(`the first worker writes with token ${old.token}: refused by the storage, which still has "${storage.content}"`)

  // In the namespace itself, the fence has the same effect, and nobody has to remember tokens.
  const write = async (cluster: Cluster, fence: ReturnType<typeof old.fence>, value: string): Promise<boolean> =>
    (await cluster.txn({ compare: [fence], then: [{ type: 'set', key: 'report', value }] })).succeeded
  check(await write(awake, lock.fence(), 'new'), 'the fence of the holder holds')
  check(!await write(paused, old.fence(), 'old'), 'the fence of the old one does not')
  console.log('in the namespace: the fence of the old lock fails, and nothing is written')

  if (!old.signal.aborted) await new Promise(resolve => { old.signal.addEventListener('abort', resolve) })
  check(old.signal.reason instanceof LockLostError, 'the first worker learns that it lost the lock')
  console.log(`the signal of the first aborted: ${(old.signal.reason as Error).name}`)
}

const directory = await mkdtemp(join(tmpdir(), 'raftmesh-locks-'))

async function run (): Promise<void> {
  const listen = ['/ip4/127.0.0.1/tcp/0']
  await using a = await createNode({ dataDir: join(directory, 'a'), listen })
  const bootstrap = a.addresses()
  await using b = await createNode({ dataDir: join(directory, 'b'), listen, bootstrap })
  await using c = await createNode({ dataDir: join(directory, 'c'), listen, bootstrap })
  const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } as const
  const members = await Promise.all([a, b, c].map(async node => await node.join('/raft/locks', options)))
  for (const cluster of members) await cluster.waitForLeader({ signal: AbortSignal.timeout(30_000) })
  await members[0]?.set('balance', '0')
  await takingTurns(members)
  await pausedHolder(members)
}

try {
  await run()
} finally {
  await rm(directory, { recursive: true, force: true })
}
