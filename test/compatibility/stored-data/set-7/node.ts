import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../../old-version.js'
import { copyDirectory } from '../nodes.js'
import type { Cluster, Pool, RaftNode } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

export const DATA = join(root, 'test/fixtures/set-7/data')
/** `place` has the scheduled backups of `stopped`. */
export const FIXTURES = ['stopped', 'killed', 'place'] as const
export type Fixture = typeof FIXTURES[number]

export const JOBS = '/raft/jobs'
const POOL = '/raft/tenants'

export interface Host { readonly node: RaftNode, readonly jobs: Cluster, readonly pool: Pool, readonly place: string | undefined }

interface HostOptions {
  readonly dataDir: string
  /** The place of scheduled backups. Without one, the node makes none. */
  readonly place: string | undefined
  /** The groups that the node founds. It never founds another, so data that was not read cannot pass for an empty group. */
  readonly founds: ReadonlyArray<'jobs' | 'pool'>
}

export async function startHost (raftmesh: Raftmesh, { dataDir, place, founds }: HostOptions): Promise<Host> {
  const node = await raftmesh.createNode({ dataDir, listen: ['/ip4/127.0.0.1/tcp/0'] })
  const backups = place === undefined ? undefined : { to: place, every: 1_000, keep: 100 }
  const optionsOf = (group: 'jobs' | 'pool') => ({ preset: 'local', bootstrap: { mode: founds.includes(group) ? 'force' : 'join' } }) as const
  const jobs = await node.join(JOBS, { ...optionsOf('jobs'), backups })
  const pool = await node.pool(POOL, { replicas: 1, directory: optionsOf('pool'), namespaces: { preset: 'local' }, backups })
  return { node, jobs, pool, place }
}

async function restoreHost (raftmesh: Raftmesh, dataDir: string, place: string): Promise<Host> {
  const backups = raftmesh.openBackups(place)
  const newest = await backups.newest(JOBS)
  if (newest === undefined) throw new Error(`${place} has no backup of ${JOBS}`)
  await raftmesh.restoreGroup(backups.read(newest), { dataDir, namespace: JOBS, countTime: false })
  const host = await startHost(raftmesh, { dataDir, place, founds: ['pool'] })
  await host.pool.ready()
  const results = await host.pool.restoreAll({ from: place, countTime: false })
  for (const result of results) if (result.outcome === 'failed') throw result.error
  return host
}

/** Runs a node on a temporary copy of a fixture. Except for `killed`, it goes on with the backups in a copy of the place. */
export async function openFixture (raftmesh: Raftmesh, fixture: Fixture): Promise<Host & AsyncDisposable> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-stored-data-'))
  const [dataDir, place] = [join(directory, 'node'), join(directory, 'place')]
  await cp(join(DATA, 'place'), place, { recursive: true })
  const host = fixture === 'place'
    ? await restoreHost(raftmesh, dataDir, place)
    : await startHost(raftmesh, { dataDir: await copyDirectory(join(DATA, fixture), dataDir), place: fixture === 'killed' ? undefined : place, founds: [] })
  return {
    ...host,
    [Symbol.asyncDispose]: async () => {
      await host.node.stop()
      await rm(directory, { recursive: true })
    }
  }
}
