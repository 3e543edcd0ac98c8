/**
 * Replicates a state machine of your own on three nodes: the ledger in ledger.ts. One node restarts and catches up.
 *
 *     npm run build && node dist/examples/custom-state-machine/main.js
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode, ExactlyOnce, openCommandSession } from 'raftmesh'
import { Ledger, decodeResult, encodeCommand } from './ledger.js'
import type { LedgerCommand, LedgerResult } from './ledger.js'
import type { Cluster, CommandSession, RaftNode } from 'raftmesh'

const directory = await mkdtemp(join(tmpdir(), 'raftmesh-ledger-'))
const NAMESPACE = '/raft/ledger'

interface Bank extends AsyncDisposable { node: RaftNode, cluster: Cluster, ledger: Ledger, session: () => Promise<CommandSession> }

async function openBank (name: string, bootstrap: readonly string[]): Promise<Bank> {
  const node = await createNode({ dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: [...bootstrap] })
  const ledger = new Ledger()
  const cluster = await node.raft.join(NAMESPACE, {
    // The group stores the results, so a session can learn the outcome of a deposit even after a long outage.
    machine: new ExactlyOnce(ledger),
    preset: 'local',
    bootstrap: { mode: 'expect', expect: 3 },
    // Small values, so that this short example takes snapshots.
    snapshots: { interval: 50, threshold: 20, trailing: 10 }
  })
  let session: Promise<CommandSession> | undefined
  return {
    node,
    cluster,
    ledger,
    session: async () => await (session ??= openCommandSession(cluster)),
    [Symbol.asyncDispose]: async () => { await node.stop() }
  }
}

/** Resolves with the result of `apply` when the command is committed. */
async function execute (bank: Bank, command: LedgerCommand): Promise<LedgerResult> {
  const session = await bank.session()
  return decodeResult(await session.apply(encodeCommand(command)))
}

async function run (): Promise<void> {
  await using north = await openBank('north', [])
  const bootstrap = north.node.addresses().map(String)
  await using south = await openBank('south', bootstrap)
  {
    await using east = await openBank('east', bootstrap)
    await Promise.all([north, south, east].map(async bank => await bank.cluster.waitForLeader({ signal: AbortSignal.timeout(30_000) })))
    console.log('deposit at north:', await execute(north, { type: 'deposit', account: 'ada', amount: 100 }))
    console.log('transfer at south:', await execute(south, { type: 'transfer', from: 'ada', to: 'grace', amount: 30 }))
    console.log('too much, at east:', await execute(east, { type: 'transfer', from: 'grace', to: 'ada', amount: 31 }))
    for (let i = 0; i < 50; i++) await execute(east, { type: 'transfer', from: 'ada', to: 'grace', amount: 1 })
  }

  // east starts again with an empty ledger. Its own snapshot and log fill it, and then the entries that it missed.
  await execute(north, { type: 'deposit', account: 'edsger', amount: 7 })
  await using east = await openBank('east', bootstrap)
  for (const [name, bank] of Object.entries({ north, south, east })) {
    // After a barrier, this member has applied everything that was committed before, so its own ledger is up to date.
    await bank.cluster.barrier()
    console.log(`${name}: ada ${bank.ledger.balance('ada')}, grace ${bank.ledger.balance('grace')}, total ${bank.ledger.total()}`)
  }
}

try {
  await run()
} finally {
  await rm(directory, { recursive: true, force: true })
}
