import { createReadStream } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../../old-version.js'
import { copyDirectory } from '../nodes.js'
import type { Cluster, JoinOptions, Pool, RaftNode } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

export const DATA = join(root, 'test/fixtures/set-5/data')
export const FIXTURES = ['stopped', 'killed', 'backup'] as const
export type Fixture = typeof FIXTURES[number]

export const DELETED = '/raft/deleted'
export const POOL = '/raft/tenants'
/** The namespaces that have a backup. */
export const NAMESPACES = ['timed', 'limited'] as const

export interface Host { readonly node: RaftNode, readonly timed: Cluster, readonly limited: Cluster }

export async function startHost (raftmesh: Raftmesh, dataDir: string, bootstrap: JoinOptions['bootstrap']): Promise<Host> {
  const node = await raftmesh.createNode({ dataDir, listen: ['/ip4/127.0.0.1/tcp/0'] })
  const [timed, limited] = await Promise.all(NAMESPACES.map(async name => await node.join(`/raft/${name}`, { preset: 'local', bootstrap })))
  return { node, timed, limited }
}

export async function openPool ({ node }: Host, bootstrap: JoinOptions['bootstrap']): Promise<Pool> {
  return await node.pool(POOL, { replicas: 1, directory: { preset: 'local', bootstrap }, namespaces: { preset: 'local' } })
}

/** Runs a node on a temporary copy of a fixture. It never founds a group, so data that was not read cannot pass for an empty group. */
export async function openFixture (raftmesh: Raftmesh, fixture: Fixture, countTime = false): Promise<Host & AsyncDisposable> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-stored-data-'))
  const dataDir = join(directory, 'node')
  if (fixture === 'backup') {
    for (const name of NAMESPACES) {
      await raftmesh.restoreGroup(createReadStream(join(DATA, `${name}.backup`)), { dataDir, namespace: `/raft/${name}`, countTime })
    }
  } else await copyDirectory(join(DATA, fixture), dataDir)
  const host = await startHost(raftmesh, dataDir, { mode: 'join' })
  return {
    ...host,
    [Symbol.asyncDispose]: async () => {
      await host.node.stop()
      await rm(directory, { recursive: true })
    }
  }
}
