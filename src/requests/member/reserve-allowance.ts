import { byteString } from '../../base/bytes.js'
import { decodeKvCommand } from '../../kv/index.js'
import type { BookkeepingTest } from '../../api/pool-hooks.js'
import type { KvCommand } from '../../kv/index.js'

/** The allowance is this part of the node's reserve, but at least {@link LEAST_BYTES}. */
const RESERVE_PART = 1 / 4
const LEAST_BYTES = 1 << 20
/** Estimate of what a row takes besides its key and value. */
const ROW_BYTES = 64

/**
 * Lets the directory of a pool write its own rows during one shortage of disk space. Any client of the directory can send rows that look
 * alike, so their total size is limited. Each key counts once with its largest value, because the log and the history have their own
 * limits.
 */
export class ReserveAllowance {
  readonly #sizes = new Map<string, number>()
  #left: number

  constructor (private readonly isBookkeeping: BookkeepingTest, reserveBytes: number) {
    this.#left = Math.max(LEAST_BYTES, reserveBytes * RESERVE_PART)
  }

  /** Returns whether a command that takes space may go on. If so, its rows are counted. */
  covers (command: KvCommand): boolean {
    if (command.type === 'session') return this.covers(decodeKvCommand(command.command))
    if (command.type !== 'txn') return false
    const grown = new Map<string, number>()
    let bytes = 0
    for (const op of [...command.then, ...command.else]) {
      if (op.type === 'delete' || op.type === 'get') continue
      if (op.type !== 'put' || !this.isBookkeeping(op.key, op.value)) return false
      const [key, size] = [byteString(op.key), ROW_BYTES + op.key.length + op.value.length]
      const counted = grown.get(key) ?? this.#sizes.get(key) ?? 0
      if (size <= counted) continue
      grown.set(key, size)
      bytes += size - counted
    }
    if (bytes > this.#left) return false
    this.#left -= bytes
    for (const [key, size] of grown) this.#sizes.set(key, size)
    return true
  }
}
