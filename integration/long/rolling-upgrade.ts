/** The steps and checks that the tests of upgrades share. */
import { expect } from 'vitest'
import { generateEncryptionKey } from '../../src/index.js'
import { KV, LEDGER } from './ledger-member.js'
import type { Client } from '../../src/index.js'
import type { Mesh } from '../../test/support/mesh.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'
import type { NodeProcess } from '../../test/support/node.js'

export const NAMES = ['a', 'b', 'c']
export const WAIT_MS = 60_000
export const POLL = { timeout: WAIT_MS, interval: 100 }
export const LEDGER_KEY = generateEncryptionKey()

export function optionsOf (namespace: string): RemoteJoinOptions {
  // Snapshots are frequent, so that a member which was away needs one from the other version.
  const snapshots = { interval: 1_000, threshold: 6, trailing: 2 }
  return { bootstrap: { mode: 'expect', expect: 3 }, snapshots, ...namespace === LEDGER && { encryptionKey: LEDGER_KEY } }
}

/** Starts a member on its old data, and waits until it has caught up. */
export async function startAgain (mesh: Mesh, name: string, namespaces: readonly string[], program?: string): Promise<NodeProcess> {
  const node = await mesh.start(name, { program })
  for (const namespace of namespaces) await node.call('join', { namespace, options: optionsOf(namespace) })
  for (const namespace of namespaces) await node.call('ready', { namespace, timeoutMs: WAIT_MS })
  return node
}

export async function makeLeader (mesh: Mesh, node: NodeProcess, namespaces: readonly string[]): Promise<void> {
  for (const namespace of namespaces) {
    const leader = await mesh.leader(namespace)
    if (leader !== node) await leader.call('transferLeadership', { namespace, to: node.peer })
  }
}

/** Starts a stopped member again when the others have compacted their logs, and checks that it installs their snapshots. */
export async function returnBySnapshot (
  mesh: Mesh, namespaces: readonly string[], progress: () => Promise<void>, name: string, program?: string
): Promise<void> {
  const taken = async (): Promise<number[]> => await Promise.all(mesh.nodes.flatMap(node => {
    return namespaces.map(async namespace => (await node.call('stats', { namespace })).snapshotsTaken)
  }))
  const before = await taken()
  // The first may have been under way already, and a few entries before a snapshot stay in the log.
  while ((await taken()).some((count, i) => count < (before[i] ?? 0) + 3)) await progress()
  console.warn(`The others have new snapshots: starting ${name}`)
  const node = await startAgain(mesh, name, namespaces, program)
  for (const namespace of namespaces) expect((await node.call('stats', { namespace })).snapshotsInstalled).toBeGreaterThan(0)
}

/** Checks that all members have the same rows, and every acknowledged write. */
export async function expectEqualRows (mesh: Mesh, acknowledged: readonly string[]): Promise<void> {
  const dumps = await Promise.all(mesh.nodes.map(async node => {
    await node.call('barrier', { namespace: KV })
    return new Map(await node.call('dump', { namespace: KV, prefix: '' }))
  }))
  for (const rows of dumps) {
    expect(acknowledged.filter(key => rows.get(key) !== key)).toEqual([])
    expect(rows).toEqual(dumps[0])
  }
}

/** Work that clients of several versions do during an upgrade. */
export interface Work extends AsyncDisposable {
  add: (version: string, client: Client) => Promise<void>
  /** Resolves when each client has done some more of it. */
  progress: () => Promise<void>
  /** Ends the work, and checks that nothing of it is lost. */
  finish: () => Promise<void>
}
