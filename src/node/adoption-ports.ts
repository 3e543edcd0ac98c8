import { fromString } from 'uint8arrays/from-string'
import { DiskFullError, NotFoundError, StoreCorruptError, UnavailableError } from '../errors.js'
import { resolveJoinOptions } from '../api/options.js'
import { openBackup } from '../backup/backup-file.js'
import { setAsideBackup } from '../backup/member/set-aside-backup.js'
import { equalBytes, hex } from '../base/bytes.js'
import { longestLease } from '../base/name-rest.js'
import { KvMachine } from '../kv/index.js'
import { openDamagedStorage, openGroupStorage, RoomGuard, UNLIMITED_ROOM, WORKING_BYTES } from '../storage/index.js'
import { peerIdOf } from '../wire/index.js'
import { isClosedForAdoption, setClosing } from '../recovery/restore/closing.js'
import { countedMs, takenAtOf } from '../recovery/restore/counted-time.js'
import { foundFromBackup } from '../recovery/restore/from-backup.js'
import { foundFromCopy, lastEntry } from '../recovery/restore/from-copy.js'
import { IncomingBackup } from '../recovery/restore/incoming-backup.js'
import { openSetAside } from '../recovery/restore/set-aside-group.js'
import { highestRevision, readLogEnd, readStoredGroup } from '../recovery/restore/stored-group.js'
import { nodeRequest } from '../requests/protocol/requests.js'
import type { ServiceParts } from './raft-service.js'
import type { JoinOptions } from '../api/api.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { GroupHandle } from '../engine/index.js'
import type { KvState } from '../machine/types.js'
import type { Founding } from '../recovery/restore/restored-group.js'
import type { AdoptionPorts, BackupPiece, NewGroup, StoredCopy } from '../addons/pool/adoption-ports.js'
import type { DiskRoom, GroupStorage, GroupStorageOptions, OrderedStore } from '../storage/index.js'

/** Longest time in which a node stores a piece of a backup, and in which it checks the whole, in ms. */
const PIECE_MS = 30_000
const CHECK_MS = 10 * 60_000
/** A backup needs space twice: as it arrives, and as rows. */
const SPACE_FACTOR = 2

const reasonFor = (adopted: string): string => `the pool has adopted cluster ${adopted}`

function noRoomForBackup (): DiskFullError {
  return new DiskFullError('The disk of this node has no room for the backup: free some space, or drain the node, and restore again')
}

/** Does the work of adoptions on the store and the groups of a node. */
export class NodeAdoptionPorts implements AdoptionPorts {
  /** By the ids of the backups that are being restored. */
  readonly #guards = new Map<string, RoomGuard>()

  constructor (private readonly parts: () => ServiceParts, private readonly pool: string) {}

  readonly newId = (): string => this.parts().node.newId()

  async send (peer: string, piece: BackupPiece, { signal }: AbortOptions): Promise<void> {
    const timeoutMs = piece.last ? CHECK_MS : PIECE_MS
    const backupPiece = { ...piece, pool: this.pool, data: piece.data as Uint8Array<ArrayBuffer> }
    const request = nodeRequest(timeoutMs, { backupPiece })
    await this.parts().node.port.request(peerIdOf(peer), request, { timeoutMs, connectMs: PIECE_MS, signal })
  }

  listen (receive: (piece: BackupPiece) => Promise<void>): () => void {
    const { backupReceivers } = this.parts().node
    backupReceivers.set(this.pool, receive)
    return () => { if (backupReceivers.get(this.pool) === receive) backupReceivers.delete(this.pool) }
  }

  async keep (id: string, { position, data, last }: BackupPiece, options: JoinOptions): Promise<void> {
    await this.#room.measure()
    const kept = position * data.length
    if (this.#room.bytes() < SPACE_FACTOR * (kept + data.length) || !this.#room.headroomCheck()(kept, data.length)) throw noRoomForBackup()
    const backup = new IncomingBackup(this.#store, id)
    await backup.write(position, data)
    if (!last) return
    const { keys } = resolveJoinOptions(options)
    const { totals } = await backup.check(keys)
    // Until now, a refusal leaves the name with its old group.
    const needed = totals().storedBytes
    await this.#room.measure()
    if (this.#room.bytes() < needed + Math.min(needed, WORKING_BYTES)) throw noRoomForBackup()
  }

  async discard (id: string): Promise<void> {
    this.#guards.delete(id)
    await new IncomingBackup(this.#store, id).delete()
  }

  isClosed (namespace: string): boolean {
    const group = this.parts().hosts.get(namespace)?.group
    return group !== undefined && isClosedForAdoption(group)
  }

  readonly setClosing: AdoptionPorts['setClosing'] = async (namespace, adoption, options) => {
    const { group, state } = this.#openGroup(namespace)
    await setClosing(group, adoption, options)
    return { revision: state.revision, leaseMs: longestLease(state) }
  }

  async inspect (namespace: string, options: JoinOptions): Promise<StoredCopy | undefined> {
    const store = this.#store
    return await this.#withStorage(namespace, options, async storage => {
      if (storage.identity === undefined) return undefined
      const group = await readStoredGroup(storage)
      // This node had not got any data yet.
      if (group.initial.lastIndex === 0) return undefined
      const revision = await highestRevision(store, group)
      const { term, index } = await lastEntry(group)
      const machine = new KvMachine({ store, namespace, vault: storage.vault, slot: storage.slot, log: storage })
      await machine.open()
      const leaseMs = longestLease(machine)
      await machine.close()
      return { clusterId: hex(storage.identity.clusterId), term, index, revision, leaseMs }
    })
  }

  async timeToCount (namespace: string, { id, from, countTime }: NewGroup, options: JoinOptions): Promise<number> {
    const takenAt = from === 'backup'
      ? takenAtOf(await new IncomingBackup(this.#store, id).open(resolveJoinOptions(options).keys))
      : await this.#withStorage(namespace, options, async storage => (await lastEntry(await readStoredGroup(storage))).time)
    return countedMs({ countTime, now: this.parts().node.clock.wall() }, takenAt)
  }

  async found (namespace: string, group: NewGroup, options: JoinOptions, signal: AbortSignal): Promise<void> {
    const { id, revision, from, ended, countTime } = group
    const { self, clock, scheduler } = this.parts().node
    const identity = { clusterId: fromString(id, 'base16'), incarnation: this.newId() }
    const kind = from === 'copy' ? 'recovery' : undefined
    const founding: Founding = {
      store: this.#store, self: self.toString(), identity, now: clock.wall(), revision, ended, scheduler, countTime, kind
    }
    if (from === 'copy' && await this.#foundInPlace(namespace, founding, options)) return
    await this.setAside(namespace, id, options)
    await this.#withStorage(namespace, options, async storage => {
      if (storage.identity !== undefined && hex(storage.identity.clusterId) === id) return
      const { keys } = resolveJoinOptions(options)
      await using copy = from === 'copy' ? await openSetAside(this.#store, namespace, { keys, clock, signal }) : undefined
      if (copy !== undefined && copy.membership.reason !== reasonFor(id)) {
        throw new NotFoundError(`This node has lost its copy of ${namespace} during the recovery: restore a backup`)
      }
      const backup = copy === undefined
        ? await new IncomingBackup(this.#store, id).open(keys)
        : await openBackup(setAsideBackup(namespace, copy, { signal }), undefined)
      const guard = this.#guards.get(id) ?? new RoomGuard(this.#room, clock, () => new DiskFullError(
        `The disk of this node has no room to restore ${namespace}: free some space or enlarge the disk, and the restore goes on`))
      this.#guards.set(id, guard)
      await foundFromBackup(founding, storage, backup, signal, guard)
    })
  }

  /**
   * Continues the log of this node's copy, which needs no room. Resolves with false if the copy must be kept as it is instead: it may be
   * the last one, and a wrong time of day would end its keys.
   */
  async #foundInPlace (namespace: string, founding: Founding, options: JoinOptions): Promise<boolean> {
    return await this.#withStorage(namespace, options, async storage => {
      if (storage.identity === undefined) return false
      if (equalBytes(storage.identity.clusterId, founding.identity.clusterId)) return true
      const group = await readStoredGroup(storage)
      if (founding.countTime !== false && (await readLogEnd(this.#store, group)).lastTime !== undefined) return false
      await foundFromCopy(founding, group)
      return true
    })
  }

  async setAside (namespace: string, adopted: string, options: JoinOptions): Promise<void> {
    const { clock, deletions } = this.parts().node
    await deletions?.whenErased(namespace)
    const parts = [this.#store, namespace, this.#storageOptions(options)] as const
    const storage = await openGroupStorage(...parts).catch(async (error: unknown) => {
      if (!(error instanceof StoreCorruptError)) throw error
      return await openDamagedStorage(...parts)
    })
    try {
      if (storage.identity === undefined || hex(storage.identity.clusterId) === adopted) return
      await storage.setAside({ reason: reasonFor(adopted), at: clock.wall() })
    } finally {
      await storage.close()
    }
  }

  get #room (): DiskRoom { return this.parts().node.space?.room ?? UNLIMITED_ROOM }
  get #store (): OrderedStore { return this.parts().node.store as OrderedStore }

  #openGroup (namespace: string): { group: GroupHandle, state: KvState } {
    const { group, kv } = this.parts().hosts.get(namespace) ?? {}
    if (group === undefined || kv?.state === undefined) throw new UnavailableError(`${namespace} is not open on this node: try again`)
    return { group, state: kv.state }
  }

  #storageOptions (options: JoinOptions): GroupStorageOptions {
    const { keys, encryptAtRest } = resolveJoinOptions(options)
    return { randomId: this.parts().node.newId, ...encryptAtRest ? { keys } : {} }
  }

  async #withStorage<T> (namespace: string, options: JoinOptions, use: (storage: GroupStorage) => Promise<T>): Promise<T> {
    await this.parts().node.deletions?.whenErased(namespace)
    const storage = await openGroupStorage(this.#store, namespace, this.#storageOptions(options))
    try {
      return await use(storage)
    } finally {
      await storage.close()
    }
  }
}
