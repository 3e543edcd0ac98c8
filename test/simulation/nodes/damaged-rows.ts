/** Wrong rows in segments whose tags are right, as a bug or bad memory would write them. Only tallies and fingerprints show these. */
import { concat } from '../../../src/base/bytes.js'
import { segmentKey } from '../../../src/kv/rows/kv-rows.js'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { plainVault } from '../../../src/storage/index.js'
import { storedSegments } from './stored-segments.js'
import type { SimDisk } from './sim-disk.js'
import type { Slot } from './stored-segments.js'
import type { NewRow, Runs } from '../../../src/storage/index.js'

export const rowDamages = ['key changed', 'missing', 'older version'] as const
export type RowDamage = typeof rowDamages[number]

/** Writes wrong versions of one row past the machine. */
export class RowForger {
  private readonly key: Uint8Array
  private older: Uint8Array | undefined
  private queue: Promise<unknown> = Promise.resolve()
  private readonly write: Runs['write']

  /** Writes must not overlap, so those of the machine wait for the forged ones from now on. Flush once before the first forgery. */
  constructor (readonly runs: Runs, key: string) {
    this.key = segmentKey('row', Buffer.from(key))
    this.write = runs.write.bind(runs)
    runs.write = async (...args) => { await this.inTurn(async () => { await this.write(...args) }) }
  }

  /** Keeps the stored row as the older version. */
  remember (): void { this.older = this.runs.get(this.key) }

  /** Returns the rows that make a damage, or none if the row cannot have it. */
  wrongRows (damage: RowDamage, runs = this.runs): NewRow[] {
    const { key, older } = this
    const value = runs.get(key)
    if (damage === 'older version') return older === undefined ? [] : [{ key, value: [older] }]
    if (value === undefined) return []
    return [{ key, value: undefined }, ...damage === 'missing' ? [] : [{ key: concat(key, Buffer.from('?')), value: [value] }]]
  }

  /** Returns the row as it is stored now, to undo a damage later. */
  rightRows (): NewRow[] {
    const value = this.runs.get(this.key)
    return [{ key: this.key, value: value && [value] }]
  }

  /** Stores rows below the running machine. */
  async store (rows: readonly NewRow[]): Promise<void> {
    await this.inTurn(async () => { await this.write(rows, { ops: [], version: this.runs.version ?? 0 }, UNLIMITED_SHARE) })
  }

  /** Damages the row after its node has stopped. Returns false if the row cannot have this damage. */
  damageStopped (disk: SimDisk, damage: RowDamage): boolean {
    const { namespace, slot }: Slot = this.runs.shelf.slot
    const stored = storedSegments(disk, { namespace, slot })
    return stored !== undefined && disk.offline(async store => {
      const opened = await store.segments.open({ store, namespace, slot, vault: plainVault })
      const runs = opened.of(stored.generation)
      runs.load()
      const rows = this.wrongRows(damage, runs)
      if (rows.length > 0) await runs.write(rows, { ops: [], version: runs.version ?? 0 }, UNLIMITED_SHARE)
      await opened.release()
      return rows.length > 0
    })
  }

  private async inTurn (work: () => Promise<void>): Promise<void> {
    const done = this.queue.then(work)
    this.queue = Promise.allSettled([done])
    await done
  }
}
