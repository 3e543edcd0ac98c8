import { BackupError, MalformedFrameError } from '../../errors.js'
import { invalidBackup, openBackup, stateIn } from '../../backup/backup-file.js'
import { concat, prefixRange } from '../../base/bytes.js'
import { decodeKvSnapshot } from '../../kv/store/kv-snapshot.js'
import { u32 } from '../../base/codec.js'
import { deleteRange, nodeKey } from '../../storage/index.js'
import { decodePolicy } from '../../access/policy.js'
import type { OpenedBackup } from '../../backup/backup-file.js'
import type { KeyRing } from '../../crypto/index.js'
import type { OrderedStore } from '../../storage/index.js'

/** A backup file among the keys of a node, in pieces. It waits there until the group with the cluster id `id` is founded from it. */
export class IncomingBackup {
  readonly #prefix: Uint8Array

  constructor (private readonly store: OrderedStore, id: string) { this.#prefix = nodeKey(`incoming/${id}/`) }

  /** The piece is durable when this resolves. It may be written twice. */
  async write (position: number, data: Uint8Array): Promise<void> {
    await this.store.batch([{ type: 'put', key: this.#keyOf(position), value: new Uint8Array(data) }], { sync: true })
  }

  async open (keys: KeyRing | undefined): Promise<OpenedBackup> { return await openBackup(this.#pieces(), keys) }

  /**
   * Reads the whole file, and checks that a group with the built-in KV can be made of it. Returns the backup, whose totals are known then.
   *
   * @throws BackupError, EncryptionKeyError
   */
  async check (keys: KeyRing | undefined): Promise<OpenedBackup> {
    const backup = await this.open(keys)
    const { header, manifest } = backup
    if (header.revision === undefined) {
      throw new BackupError(`The backup of ${header.namespace} is of a program's own state machine, which a pool cannot host`)
    }
    try {
      // The decoder checks each item.
      for (const items = decodeKvSnapshot(stateIn(backup)); (await items.next()).done !== true;);
    } catch (error) {
      throw error instanceof MalformedFrameError ? invalidBackup(error.message, error) : error
    }
    if (manifest.policy !== undefined && decodePolicy(manifest.policy).admission !== undefined) {
      throw new BackupError(`The backup of ${header.namespace} has an allow-list of its own, which would shut out the nodes of a pool: ` +
        'restore it with "raftmesh restore", and copy its keys with "raftmesh export" and "raftmesh import"')
    }
    return backup
  }

  async delete (): Promise<void> { await deleteRange(this.store, prefixRange(this.#prefix), { sync: true }) }

  async * #pieces (): AsyncGenerator<Uint8Array> {
    for (let position = 0; ; position++) {
      const piece = await this.store.get(this.#keyOf(position))
      if (piece === undefined) return
      yield piece
    }
  }

  #keyOf (position: number): Uint8Array { return concat(this.#prefix, u32(position)) }
}
