import { Gatherer } from '../../../base/async/gatherer.js'
import { errorFromWire } from '../../../errors.js'
import {
  decodeBundle, decodeKvCommand, encodeBundle, hasSmallResult, isBundle, isPlainWrite, MAX_BUNDLE_COMMANDS
} from '../../../machine/index.js'
import { givenUpError, resultsIn, unreadableResult } from '../../protocol/kv-results.js'
import type { Proposed } from '../../protocol/proposed.js'
import type { RefusedItem } from '../../protocol/refused-items.js'

export interface SharedBundlesInit<K> {
  readonly namespace: string
  /** Decides when the writes that were gathered leave. */
  readonly clock: { readonly setImmediate: (fire: () => void) => unknown }
  /** Lowers the maximum size of a shared bundle. */
  readonly maxBytes?: number
  /** Sends a command, or a bundle of them. `writes`: how many share it. */
  readonly send: (command: Uint8Array, sharing: { options: K, signal: AbortSignal | undefined, writes: number }) => Promise<Proposed>
}

export interface SharingOptions<K> {
  /** Only writes of the same kind share a bundle, and with the options of the first. Undefined: the write travels alone. */
  readonly kind: string | undefined
  readonly options: K
  readonly signal?: AbortSignal | undefined
}

/** One caller's write. `bytes` is a command or a bundle, and `commands` lists the commands in it. */
interface Write { readonly bytes: Uint8Array, readonly commands: readonly Uint8Array[] }

/** A larger write travels alone, because copying it costs more than sharing saves. */
const MAX_WRITE_BYTES = 16 << 10
const MAX_SHARED_BYTES = 256 << 10
/** Each command counts as at least this many bytes, so the limit on bytes also limits the number of commands. */
const LEAST_COMMAND_BYTES = MAX_SHARED_BYTES / MAX_BUNDLE_COMMANDS
/** The most bytes that a bundle adds to a write that may share it. */
const LENGTH_BYTES = 3

/**
 * Puts the checked writes of different callers that arrive together into one bundle, in the order of their arrival. A write is a command of
 * the KV or a bundle of them. Each caller gets what it would have got alone: its results, and its refusals at its own positions.
 */
export class SharedBundles<K> {
  readonly #gatherer: Gatherer<Write, K, Proposed>

  constructor (private readonly init: SharedBundlesInit<K>) {
    this.#gatherer = new Gatherer({
      clock: init.clock,
      maxCalls: MAX_BUNDLE_COMMANDS,
      maxBytes: Math.min(MAX_SHARED_BYTES, init.maxBytes ?? Infinity),
      send: async (writes, options, signal) => await this.#send(writes, options, signal),
      givenUp: (_write, reason) => givenUpError(`a write in ${init.namespace}`, reason)
    })
  }

  propose (bytes: Uint8Array, { kind, options, signal }: SharingOptions<K>): Promise<Proposed> {
    if (kind === undefined || bytes.byteLength > MAX_WRITE_BYTES) {
      return this.#gatherer.call({ bytes, commands: [] }, { kind: '', options, size: Infinity, signal })
    }
    const commands = isBundle(bytes) ? decodeBundle(bytes) : [bytes]
    const size = Math.max(bytes.byteLength + LENGTH_BYTES, commands.length * LEAST_COMMAND_BYTES)
    return this.#gatherer.call({ bytes, commands }, { kind, options, size, signal })
  }

  async #send (writes: readonly Write[], options: K, signal: AbortSignal | undefined): Promise<ReadonlyArray<Proposed | Error>> {
    const sharing = { options, signal, writes: writes.length }
    if (writes.length === 1) return [await this.init.send(writes[0].bytes, sharing)]
    const commands: Uint8Array[] = []
    for (const write of writes) commands.push(...write.commands)
    const { index, result, refused = [] } = await this.init.send(encodeBundle(commands), sharing)
    const outcomes: Array<Uint8Array | RefusedItem> = resultsIn(result)
    for (const item of refused) outcomes.splice(item.position, 0, item)
    if (outcomes.length !== commands.length) throw unreadableResult(`${outcomes.length} results for ${commands.length} commands`)
    let next = 0
    return writes.map(({ bytes, commands: { length } }) => {
      const first = next
      next += length
      return isBundle(bytes) ? ofBundle(index, outcomes.slice(first, next)) : ofCommand(index, outcomes[first])
    })
  }
}

function ofCommand (index: number, outcome: Uint8Array | RefusedItem): Proposed | Error {
  if (outcome instanceof Uint8Array) return { index, result: outcome }
  const { failure } = outcome
  return errorFromWire(failure?.name ?? '', failure?.message ?? '', failure?.leader)
}

function ofBundle (index: number, outcomes: ReadonlyArray<Uint8Array | RefusedItem>): Proposed {
  return {
    index,
    result: encodeBundle(outcomes.filter(outcome => outcome instanceof Uint8Array)),
    refused: outcomes.flatMap((outcome, position) => outcome instanceof Uint8Array ? [] : [{ position, failure: outcome.failure }])
  }
}

/** Returns whether a checked write may share a response with others, because its results are about as small as its commands. */
export function hasSmallResults (bytes: Uint8Array): boolean {
  if (isPlainWrite(bytes)) return true
  if (bytes.byteLength > MAX_WRITE_BYTES) return false
  if (isBundle(bytes)) return decodeBundle(bytes).every(hasSmallResults)
  return hasSmallResult(decodeKvCommand(bytes))
}
