import { decodeSnapshotFacts } from '../backup.js'
import { hex } from '../../base/bytes.js'
import { messageOf, UnavailableError } from '../../errors.js'
import { peerIdOf, peerOf } from '../../wire/index.js'
import { allMembers } from '../../requests/protocol/group-view.js'
import { requireField } from '../../requests/protocol/requests.js'
import { describeSnapshot } from './describe-snapshot.js'
import type { MemberView } from '../../member/context/member-state.js'
import type { NamespacePeers } from '../../member/membership/namespace-peers.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { SnapshotReader } from '../backup.js'
import type { Log } from '../../base/log.js'
import type { GroupHandle } from '../../engine/index.js'
import type { MemorySnapshot } from '../../storage/group/memory-snapshot.js'
import type { RequestOptions } from '../../requests/protocol/leader-call.js'

export interface SalvageInit {
  readonly member: MemberView, readonly peers: NamespacePeers, readonly node: NodeContext, readonly log: Log
}

/** Longest wait for another member to show how new its state is, in ms. It leaves time for an election. */
const PROBE_MS = 5_000
const CHUNK_MS = 10_000

/**
 * Serves backups on a member whose data directory is lost. Its own state no longer follows the group, so it prefers a member that has a
 * newer one. Otherwise a scheduled backup would save the same old state again and again.
 */
export class Salvage {
  /** Made once, because the state does not change any more. */
  #own: Promise<SnapshotReader> | undefined
  /** By the ids of their snapshots. */
  readonly #readers = new Map<string, SnapshotReader>()

  constructor (private readonly init: SalvageInit, private readonly group: GroupHandle) {}

  async take (options: RequestOptions): Promise<SnapshotReader> {
    const newer = await this.#newestPeer(options.signal)
    const reader = newer === undefined ? await this.#ownState() : await this.#stateOf(newer, options)
    this.#readers.set(reader.manifest.id, reader)
    return reader
  }

  readerOf (id: string): SnapshotReader | undefined { return this.#readers.get(id) }

  /** Returns the member with the newest state, unless that is this one. */
  async #newestPeer (signal: AbortSignal | undefined): Promise<string | undefined> {
    const { group } = this
    const peers = allMembers(group.status().configuration).filter(member => member !== group.self).map(peerOf)
    const indexes = await Promise.all(peers.map(async peer => await this.#indexOf(peer, signal)))
    signal?.throwIfAborted()
    const highest = Math.max(...indexes)
    return highest > group.stats().appliedIndex ? peers[indexes.indexOf(highest)] : undefined
  }

  /** Returns the last log index that a backup from a peer would contain. Infinity: its group works. 0: it serves no backup. */
  async #indexOf (peer: string, signal: AbortSignal | undefined): Promise<number> {
    const { peers, log } = this.init
    try {
      const { state, appliedIndex } = await peers.statsOf(peer, signal, PROBE_MS)
      if (state === 'failed') return appliedIndex
      await peers.request(peer, { barrier: {} }, signal, PROBE_MS)
      return Infinity
    } catch (error) {
      log('%s has no state for a backup: %s', peer, messageOf(error))
      return 0
    }
  }

  async #stateOf (peer: string, { signal, timeoutMs }: RequestOptions): Promise<SnapshotReader> {
    const { peers, log } = this.init
    const read = async (readSnapshot: { chunk: number, id?: string }, ms: number): Promise<{ manifest: string, data: Uint8Array }> => {
      const { snapshotPart } = await peers.request(peer, { readSnapshot }, signal, ms)
      return requireField(snapshotPart, 'a part of the snapshot', peerIdOf(peer))
    }
    try {
      const { manifest: text } = await read({ chunk: 0 }, timeoutMs)
      const { clusterId, manifest } = decodeSnapshotFacts(text)
      return { clusterId, manifest, chunk: async chunk => (await read({ chunk, id: manifest.id }, CHUNK_MS)).data }
    } catch (error) {
      signal?.throwIfAborted()
      log.error('%s has a newer state, but serves no backup, so this one has the older state of this node: %s', peer, messageOf(error))
      return await this.#ownState()
    }
  }

  async #ownState (): Promise<SnapshotReader> {
    const { group } = this
    this.#own ??= group.salvage(this.init.node.newId()).then(snapshot => memoryReader(group, snapshot), (cause: unknown) => {
      this.#own = undefined
      const message = `This node cannot read all of ${group.namespace} any more (${messageOf(cause)}): ask another member`
      throw new UnavailableError(message, { cause })
    })
    return await this.#own
  }
}

function memoryReader (group: Pick<GroupHandle, 'clusterId'>, { manifest, chunks }: MemorySnapshot): SnapshotReader {
  return {
    clusterId: hex(group.clusterId),
    manifest: describeSnapshot(manifest),
    chunk: async position => {
      if (position >= chunks.length) throw new UnavailableError(`Snapshot ${manifest.id} has no chunk ${position}`)
      return chunks[position]
    }
  }
}
