import { createReadStream } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Ledger } from '../../ledger.js'
import { root } from '../../old-version.js'
import { copyDirectory, startNode } from '../nodes.js'
import { readQueue } from '../set-7/read.js'
import { toJson } from '../read.js'
import type { Cluster, RaftNode } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

export const DATA = join(root, 'test/fixtures/set-10/data')
/** `backups` has a backup of each namespace of `stopped`. */
export const FIXTURES = ['stopped', 'killed', 'backups'] as const

/** `jobs` has the built-in KV. The others have a {@link Ledger}, which only `wrapped` has in `ExactlyOnce`. */
export const NAMESPACES = ['bare', 'wrapped', 'jobs'] as const
export type Namespace = typeof NAMESPACES[number]

export interface Host { readonly clusters: Record<Namespace, Cluster>, readonly ledgers: Record<'bare' | 'wrapped', Ledger> }

export const backupPath = (data: string, name: Namespace): string => join(data, 'backups', `${name}.backup`)

/** With the mode `join`, the node founds no group, so data that was not read cannot pass for an empty group. */
export async function joinAll (raftmesh: Raftmesh, node: RaftNode, mode: 'force' | 'join'): Promise<Host> {
  const ledgers = { bare: new Ledger(), wrapped: new Ledger() }
  const options = { preset: 'local', bootstrap: { mode } } as const
  const clusters = {
    bare: await node.join('/raft/bare', { ...options, machine: ledgers.bare }),
    wrapped: await node.join('/raft/wrapped', { ...options, machine: new raftmesh.ExactlyOnce(ledgers.wrapped) }),
    jobs: await node.join('/raft/jobs', options)
  }
  return { clusters, ledgers }
}

export async function restoreAll (raftmesh: Raftmesh, data: string, dataDir: string): Promise<void> {
  for (const name of NAMESPACES) {
    await raftmesh.restoreGroup(createReadStream(backupPath(data, name)), { dataDir, namespace: `/raft/${name}`, countTime: false })
  }
}

/** Runs a node on a temporary copy of a fixture in the folder `data`. It has not joined anything yet. */
export async function openFixture (
  raftmesh: Raftmesh, data: string, fixture: string, peers: readonly RaftNode[] = []
): Promise<{ readonly node: RaftNode } & AsyncDisposable> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-stored-data-'))
  const dataDir = join(directory, 'node')
  if (fixture !== 'backups') await copyDirectory(join(data, fixture), dataDir)
  else await restoreAll(raftmesh, data, dataDir)
  const node = await startNode(raftmesh, dataDir, () => peers)
  return {
    node,
    [Symbol.asyncDispose]: async () => {
      await node.stop()
      await rm(directory, { recursive: true })
    }
  }
}

/** Returns what a program can read of the namespaces, as JSON data. */
export async function readContent ({ clusters, ledgers }: Host): Promise<object> {
  for (const name of NAMESPACES) await clusters[name].barrier()
  return toJson({ bare: ledgers.bare.entries, wrapped: ledgers.wrapped.entries, reports: await readQueue(clusters.jobs.queue('reports')) }) as object
}
