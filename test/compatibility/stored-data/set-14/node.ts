import { join } from 'node:path'
import { Ledger } from '../../ledger.js'
import { root } from '../../old-version.js'
import { ENCRYPTION_KEY } from '../nodes.js'
import { toJson } from '../read.js'
import { SET_13 } from '../set-13/node.js'
import type { Cluster, Command, JoinOptions, RaftNode, SnapshotMeta } from '../../../../src/index.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'
import type { Host } from '../set-10/node.js'
import type { FixtureSet } from '../set-11/node.js'

export const SET_14: FixtureSet = { commandSet: 14, data: join(root, 'test/fixtures/set-14/data'), readContent }

/** The only namespace of the nodes in `stream`, `versions` and `dispute`. */
export const NAMESPACE = '/raft/shop'
/** The options of the nodes in `stream`. */
export const STREAMED = { encryptionKey: ENCRYPTION_KEY, snapshots: { trailing: 0 } }
/** The id of the last write in `versions`. */
const WRITE_ID = '0123456789abcdef'

export async function joinShop (node: RaftNode, options: JoinOptions): Promise<Cluster> {
  return await node.join(NAMESPACE, { preset: 'local', bootstrap: { mode: 'join' }, ...options })
}

/** A ledger that puts the version of each command before its text. */
export class VersionedLedger extends Ledger {
  /** The version of each snapshot that this object has restored. */
  readonly restored: unknown[] = []

  get texts (): string[] { return this.entries.map(({ text }) => text) }

  override apply (commands: readonly Command[]): Uint8Array[] {
    return super.apply(commands.map(command => {
      return { ...command, data: Buffer.from(`${command.version}: ${Buffer.from(command.data).toString()}`) }
    }))
  }

  override async restore (source: AsyncIterable<Uint8Array>, meta?: SnapshotMeta): Promise<void> {
    this.restored.push(meta?.version)
    await super.restore(source)
  }

  /** The entries that it has before `join` count as its stored state. */
  async appliedIndex (): Promise<number> { return this.entries.at(-1)?.index ?? 0 }
}

/** Sends the leader a write that always has the same id, and returns its result. No public method takes an id. */
export async function sendWithId (follower: Cluster, after: number): Promise<string> {
  const { peers } = (follower as unknown as { host: NamespaceHost }).host
  const propose = { command: Buffer.from('with an id'), kv: false, once: { id: WRITE_ID, after, leftOut: [] } }
  const { proposed } = await peers.request((await follower.waitForLeader()).toString(), { propose })
  return Buffer.from(proposed?.result ?? []).toString()
}

async function readContent (host: Host): Promise<object> {
  const earlier = await SET_13.readContent(host) as { cron: { jobs: object[] } }
  // The job `launch` is not paused, so these fields depend on the clock.
  const jobs = earlier.cron.jobs.map(job => ({ ...job, next: undefined, overdueBy: undefined }))
  const added = { cron: { ...earlier.cron, jobs }, launch: await host.clusters.jobs.cron.history('launch') }
  return { ...earlier, ...toJson(added) as object }
}
