import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { Ledger } from '../../ledger.js'
import { startNode } from '../nodes.js'
import { until } from '../set-12/write.js'
import { joinShop } from '../set-14/node.js'
import { READER } from '../write.js'
import { openPool, WEAK_KEY } from './node.js'
import type { RaftNode } from '../../../../src/index.js'
import type { Writer } from '../set-11/write.js'

const FOUND = { bootstrap: { mode: 'force' } } as const

/** Writes a cron job with a time zone, whose next tick the scheduler has fixed. */
export async function writeZoned ({ raftmesh }: Writer, dataDir: string): Promise<void> {
  await using node = await startNode(raftmesh, dataDir)
  const shop = await joinShop(node, FOUND)
  await shop.cron.add({ name: 'audit', schedule: '0 6 1 7 *', timeZone: 'Europe/Berlin', delivery: 'at-least-once', missed: 'once' })
  await until('the fixed tick', async () => {
    for await (const { value } of shop.rows({ prefix: '\0cron/' })) if (Buffer.from(value).includes('"offset":7200000')) return true
    return false
  })
}

/** Writes three voters in a dispute. `copy` has got its state from `wrong`, and has noted that. */
export async function writeCopy ({ raftmesh }: Writer, folder: string): Promise<void> {
  const nodes: RaftNode[] = []
  for (const name of ['wrong', 'right', 'copy']) nodes.push(await startNode(raftmesh, join(folder, name), () => nodes))
  const options = { bootstrap: { mode: 'expect', expect: 3 }, snapshots: { trailing: 0 } } as const
  const ledgers = nodes.map(() => new Ledger())
  const [wrong, right, absent] = await Promise.all(nodes.map(async (node, i) => await joinShop(node, { ...options, machine: ledgers[i] })))
  for (const text of ['lost', 'kept']) await wrong.apply(Buffer.from(text))
  if (!wrong.isLeader()) await wrong.transferLeadership(nodes[0].peerId.toString())
  await absent.barrier()
  await absent.close()
  ledgers[0].entries.shift()
  const behind = wrong.stats().lastIndex
  await until('the compaction of the log', async () => {
    await wrong.apply(Buffer.from('later'))
    await buffer(wrong.backup())
    return wrong.stats().firstIndex > behind + 5
  })
  const copy = await joinShop(nodes[2], { ...options, machine: new Ledger() })
  await until('the snapshot', () => copy.stats().snapshotsInstalled > 0)
  await wrong.verify()
  await until('the dispute', () => [wrong, right, copy].every(member => member.stats().dispute !== undefined))
  await Promise.all(nodes.map(async node => { await node.stop() }))
}

/** Writes a group that has absorbed another one, whose value of `order/1` has gone to quarantine. */
export async function writeMerged ({ raftmesh }: Writer, dataDir: string): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-stored-data-'))
  const peers: RaftNode[] = []
  await using node = await startNode(raftmesh, dataDir)
  const guest = await startNode(raftmesh, join(directory, 'guest'), () => peers)
  const [shop, other] = [await joinShop(node, FOUND), await joinShop(guest, { bootstrap: { mode: 'auto' } })]
  await shop.set('order/1', 'stays')
  for (const key of ['order/1', 'order/2']) await other.set(key, 'gave way')
  peers.push(node)
  await guest.libp2p.dial(node.libp2p.getMultiaddrs())
  await until('the merge', () => other.clusterId === shop.clusterId && shop.members().length === 2)
  await other.leave()
  await guest.stop()
  await rm(directory, { recursive: true })
}

/** Writes a node and a backup with a weak key, and with a limited role in a group without an allow-list. */
export async function writeWeak ({ raftmesh }: Writer, folder: string): Promise<void> {
  await using node = await startNode(raftmesh, join(folder, 'node'))
  const shop = await joinShop(node, { ...FOUND, encryptionKey: WEAK_KEY })
  for (const key of ['public/price', 'margin']) await shop.set(key, '12')
  await shop.setRole(READER, 'none')
  await shop.setRole(READER, 'read', { prefix: 'public/' })
  await writeFile(join(folder, 'shop.backup'), shop.backup())
}

/** Writes an encrypted pool with a tenant and a deleted one, and a backup of the tenant. The node is killed. */
export async function writePool ({ raftmesh }: Writer, folder: string): Promise<void> {
  // A node stores the path of its last backup, which must not point into the fixtures.
  const to = await mkdtemp(join(tmpdir(), 'raftmesh-target-'))
  const pool = await openPool(await startNode(raftmesh, join(folder, 'node')), 'force', { to, every: '1h' })
  const anna = await pool.open('anna', { quota: { keys: 100 } })
  await anna.set('plan', 'pro')
  await (await pool.open('bert')).set('plan', 'free')
  await pool.delete('bert')
  await pool.backup()
  await cp(to, join(folder, 'target'), { recursive: true })
  await rm(to, { recursive: true })
  process.kill(process.pid, 'SIGKILL')
}
