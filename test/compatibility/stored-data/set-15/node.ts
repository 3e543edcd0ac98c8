import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../old-version.js'
import { copyDirectory, startNode } from '../nodes.js'
import { describeRow, toJson } from '../read.js'
import { readQueue } from '../set-7/read.js'
import { NAMESPACE } from '../set-14/node.js'
import type { Cluster, RaftNode } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

export const DATA = join(root, 'test/fixtures/set-15/data')
/** `backup` is a backup of `stopped`. */
export const FIXTURES = ['stopped', 'killed', 'backup'] as const
export const BACKUP = join(DATA, 'shop.backup')

/** The ttl of the key `token`, which is the only one that ends while the fixtures are in use. */
export const TOKEN_MS = 60 * 60_000

export interface Expected {
  /** A time of day after the last write, in ms since 1970. */
  readonly writtenAt: number
  readonly content: object
}

/** Starts a node on a copy of a fixture, in a directory that does not exist yet. */
export async function startCopy (raftmesh: Raftmesh, fixture: string, dataDir: string, peers: readonly RaftNode[] = []): Promise<RaftNode> {
  if (fixture === 'backup') await raftmesh.restoreGroup(createReadStream(BACKUP), { dataDir, namespace: NAMESPACE })
  else await copyDirectory(join(DATA, fixture), dataDir)
  return await startNode(raftmesh, dataDir, () => peers)
}

/** Returns what a program can read, as JSON data. It leaves out what depends on the time of day. */
export async function readContent (shop: Cluster): Promise<object> {
  const rows: string[] = []
  for await (const row of shop.rows()) if (row.key[0] !== 0 && Buffer.from(row.key).toString() !== 'token') rows.push(describeRow(row))
  const { rows: withTtls } = await shop.scan({ prefix: 'sessions/', ttls: true })
  const leases = await Promise.all((await shop.leases.list()).map(async ({ id }) => (await shop.leases.timeToLive(id)).keys))
  const flags = shop.config('flags')
  return toJson({
    rows,
    expiring: withTtls.filter(({ ttl }) => ttl !== undefined).map(({ key }) => key),
    leases,
    orders: { settings: await shop.queue('orders').settings(), ...await readQueue(shop.queue('orders')) },
    mail: { settings: await shop.queue('mail').settings(), ...await readQueue(shop.queue('mail')) },
    jobs: (await shop.cron.list()).map(({ next: _next, overdueBy: _overdueBy, ...job }) => job),
    flags: { entries: (await flags.list()).entries, colour: await flags.history('colour'), beta: await flags.history('beta') },
    events: await shop.eventLog('payments').read()
  }) as object
}
