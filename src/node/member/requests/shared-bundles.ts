import { Gatherer } from '../../../base/async/gatherer.js'
import { hasSmallResult, isPlainWrite, MAX_BUNDLE_COMMANDS } from '../../../machine/index.js'
import { givenUpError } from '../../protocol/kv-results.js'
import { PendingWrite } from '../../protocol/pending-write.js'
import type { Proposed } from '../../protocol/proposed.js'

export interface SharedBundlesInit<K> {
  readonly namespace: string
  /** Decides when the writes that were gathered leave. */
  readonly clock: { readonly setImmediate: (fire: () => void) => unknown }
  /** Lowers the maximum size of a shared bundle. */
  readonly maxBytes?: number
  /** Sends a write, and resolves with its outcome. `writes`: how many share it. */
  readonly send: (write: PendingWrite, sharing: { options: K, signal: AbortSignal | undefined, writes: number }) => Promise<Proposed>
}

export interface SharingOptions<K> {
  /** Only writes of the same kind share a bundle, and with the options of the first. Undefined: the write travels alone. */
  readonly kind: string | undefined
  readonly options: K
  readonly signal?: AbortSignal | undefined
}

/** A larger write travels alone, because copying it costs more than sharing saves. */
const MAX_WRITE_BYTES = 16 << 10
const MAX_SHARED_BYTES = 256 << 10
/** Each command counts as at least this many bytes, so the limit on bytes also limits the number of commands. */
const LEAST_COMMAND_BYTES = MAX_SHARED_BYTES / MAX_BUNDLE_COMMANDS
/** The most bytes that a bundle adds to a write that may share it. */
const LENGTH_BYTES = 3

/** Puts the checked writes of different callers that arrive together into one bundle, in the order of their arrival. */
export class SharedBundles<K> {
  readonly #gatherer: Gatherer<PendingWrite, K, Proposed>

  constructor (private readonly init: SharedBundlesInit<K>) {
    this.#gatherer = new Gatherer({
      clock: init.clock,
      maxCalls: MAX_BUNDLE_COMMANDS,
      maxBytes: Math.min(MAX_SHARED_BYTES, init.maxBytes ?? Infinity),
      send: (writes, options, signal) => this.#send(writes, options, signal),
      givenUp: (_write, reason) => givenUpError(`a write in ${init.namespace}`, reason)
    })
  }

  propose (write: PendingWrite, { kind, options, signal }: SharingOptions<K>): Promise<Proposed> {
    const { byteLength } = write.bytes
    if (kind === undefined || byteLength > MAX_WRITE_BYTES) return this.#gatherer.call(write, { kind: '', options, size: Infinity, signal })
    const size = Math.max(byteLength + LENGTH_BYTES, write.commands.length * LEAST_COMMAND_BYTES)
    return this.#gatherer.call(write, { kind, options, size, signal })
  }

  async #send (writes: readonly PendingWrite[], options: K, signal: AbortSignal | undefined): Promise<ReadonlyArray<Proposed | Error>> {
    const sharing = { options, signal, writes: writes.length }
    if (writes.length === 1) return [await this.init.send(writes[0], sharing)]
    return PendingWrite.split(writes, await this.init.send(PendingWrite.join(writes), sharing))
  }
}

/** Returns whether a checked write may share a response with others, because its results are about as small as its commands. */
export function hasSmallResults (write: PendingWrite): boolean {
  return write.bytes.byteLength <= MAX_WRITE_BYTES && write.commands.every(one => isPlainWrite(one.bytes) || hasSmallResult(one.decoded))
}
