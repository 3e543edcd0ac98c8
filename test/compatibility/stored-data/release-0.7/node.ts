import { join } from 'node:path'
import { root } from '../../old-version.js'
import { ENCRYPTION_KEY } from '../nodes.js'
import { SET_14 } from '../set-14/node.js'
import type { BackupOptions, Pool, RaftNode } from '../../../../src/index.js'
import type { FixtureSet } from '../set-11/node.js'

export const RELEASE_0_7: FixtureSet = { ...SET_14, data: join(root, 'test/fixtures/release-0.7/data') }

/** The key of the fixture `weak`. A program gets such bytes from `Uint8Array.from(text)`. */
export const WEAK_KEY = Uint8Array.from({ length: 32 }, (_, i) => i % 8 === 0 ? 7 : 0)

export async function openPool (node: RaftNode, mode: 'force' | 'join', backups?: BackupOptions): Promise<Pool> {
  const directory = { preset: 'local', bootstrap: { mode } } as const
  const options = { replicas: 1, encryptionKey: ENCRYPTION_KEY, namespaces: { preset: 'local' } } as const
  const pool = await node.pool('/raft/tenants', { ...options, directory, backups })
  await pool.ready()
  return pool
}
