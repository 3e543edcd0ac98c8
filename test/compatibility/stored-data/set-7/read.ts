import { join } from 'node:path'
import { describeRow, toJson } from '../read.js'
import { DATA } from './node.js'
import type { Host } from './node.js'
import type { Client, Queue, QueueCounts, QueueItemStatus } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

/** Leaves out the fields that depend on the time of the call. */
const withoutTimes = ({ dueIn: _dueIn, age: _age, ...entry }: QueueItemStatus): object => entry
const withoutWaits = ({ oldestReadyFor: _oldestReadyFor, unattendedFor: _unattendedFor, ...counts }: QueueCounts): object => counts

export async function readQueue (queue: Queue): Promise<object> {
  const lists = await Promise.all((['ready', 'delayed', 'taken', 'dead'] as const).map(async state => await queue.list(state)))
  return { counts: withoutWaits(await queue.counts()), items: [...lists.flat(), ...await queue.finished.list()].map(withoutTimes) }
}

async function readNamespace (handle: Pick<Client, 'rows' | 'queue' | 'quota'>): Promise<object> {
  const rows: string[] = []
  for await (const row of handle.rows()) rows.push(describeRow(row))
  return { rows, quota: await handle.quota(), reports: await readQueue(handle.queue('reports')), events: await readQueue(handle.queue('events')) }
}

/** Returns what a program can read of the namespace and of each tenant, as JSON data. */
export async function readContent ({ jobs, pool }: Host): Promise<object> {
  const tenants = await Promise.all((await pool.list()).map(async ({ name }) => {
    return { name, ...await readNamespace(await pool.open(name, { create: false })) }
  }))
  return toJson({ jobs: await readNamespace(jobs), tenants }) as object
}

/** Returns who a node is and which groups it belongs to. A restore changes all of this. */
export async function readIdentity ({ node, jobs, pool }: Host): Promise<object> {
  return toJson({ peer: node.peerId.toString(), clusterId: jobs.clusterId, tenants: await pool.list() }) as object
}

/** Verifies every backup in the place, and returns its listing and header. */
export async function readBackups (raftmesh: Raftmesh): Promise<object> {
  const backups = raftmesh.openBackups(join(DATA, 'place'))
  return toJson(await Promise.all((await backups.list()).map(async backup => ({ ...backup, header: await backups.verify(backup) })))) as object
}
