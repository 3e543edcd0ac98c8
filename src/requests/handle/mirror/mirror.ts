import { checkDuration, checkOneOf, checkOptions, checkSize, toKeyBytes } from '../../../base/arguments.js'
import { copyOf, fromByteString, isWithin } from '../../../base/bytes.js'
import { printAs } from '../../../base/print-as.js'
import { warnOnce } from '../../../base/warn.js'
import { showKey } from '../../../api/validate.js'
import { ClosedError, InvalidArgumentError, InvalidValueError } from '../../../errors.js'
import { toSpan } from '../../protocol/spans.js'
import { notText, textOfKey, toKey, toText } from '../kv-operations.js'
import { MirrorFeed } from './mirror-feed.js'
import type { MirrorSource } from './mirror-feed.js'
import type { KeySpan } from '../../../machine/types.js'
import type { Key } from '../../../recipes/key-value.js'
import type { BytesMirror, Mirror, MirrorOptions, PrepareValue } from '../../../recipes/mirror-types.js'

export const MIRROR_DEFAULTS = { maxBytes: 64 << 20, confirmMs: 1_000 }
const BYTES_RANGE = { min: 1, max: Number.MAX_SAFE_INTEGER, integer: true }
const CONFIRM_RANGE = { min: 10, max: 24 * 3_600_000 }

/** The handle on which a mirror is opened. */
export interface MirrorHandle {
  readonly namespace: string
  /** Aborts when the handle is closed. */
  readonly signal: AbortSignal
  readonly sourceOf: (prefix: Uint8Array) => MirrorSource
}

interface LoadedMirror<V> { readonly name: string, readonly span: KeySpan, readonly feed: MirrorFeed<V> }

export async function openMirror<V> (
  handle: MirrorHandle, options: MirrorOptions | undefined, prepare: PrepareValue<V>
): Promise<Mirror<V>> {
  return new KvMirror(await load(handle, prepare, options))
}

export async function openBytesMirror (handle: MirrorHandle, options: MirrorOptions | undefined): Promise<BytesMirror> {
  return new KvBytesMirror(await load(handle, async bytes => () => copyOf(bytes), options))
}

async function load<V> (handle: MirrorHandle, prepare: PrepareValue<V>, options: MirrorOptions = {}): Promise<LoadedMirror<V>> {
  checkOptions(options, ['prefix', 'maxBytes', 'confirmEvery', 'consistency', 'signal'], 'the options of mirror')
  const prefix = toKeyBytes(options.prefix === undefined ? '' : options.prefix, 'prefix')
  const maxBytes = checkSize(options.maxBytes, MIRROR_DEFAULTS.maxBytes, 'maxBytes', BYTES_RANGE)
  const confirmMs = checkDuration(options.confirmEvery, MIRROR_DEFAULTS.confirmMs, 'confirmEvery', CONFIRM_RANGE)
  const consistency = checkOneOf(options.consistency, ['linearizable', 'stale'], 'linearizable', 'consistency')
  const name = `The mirror of ${prefix.byteLength === 0 ? 'all keys' : showKey(prefix)} in ${handle.namespace}`
  const feed = new MirrorFeed({ ...handle.sourceOf(prefix), name, maxBytes, confirmMs, prepare, signals: [options.signal, handle.signal] })
  await feed.start(consistency)
  return { name, span: toSpan({ prefix }), feed }
}

/** The reading side of a mirror. */
class KvMirror<V> implements Mirror<V> {
  static { printAs(this, 'Mirror', ['revision']) }

  readonly #loaded: LoadedMirror<V>

  constructor (loaded: LoadedMirror<V>) { this.#loaded = loaded }

  get revision (): number { return this.#loaded.feed.revision }
  get age (): number { return this.#loaded.feed.age }
  get size (): number { return this.#loaded.feed.rows.size }

  get (key: Key): V | undefined { return this.#loaded.feed.rows.get(this.#checkKey(key))?.read() }
  has (key: Key): boolean { return this.#loaded.feed.rows.get(this.#checkKey(key)) !== undefined }

  keys (): IteratorObject<string, undefined> { return this.#loaded.feed.rows.sorted().values().map(([key]) => keyText(key)) }
  values (): IteratorObject<V, undefined> { return this.#valid().map(([, value]) => value) }

  entries (): IteratorObject<[string, V], undefined> { return this.#valid().map(([key, value]) => [keyText(key), value]) }

  [Symbol.iterator] (): Iterator<[string, V]> { return this.entries() }

  async close (): Promise<void> { this.#loaded.feed.end(new ClosedError(`${this.#loaded.name} is closed: open another with mirror()`)) }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  /** One invalid value must not hide the others. A pair has no place for its error, so that becomes a warning. */
  #valid (): IteratorObject<[string, V], undefined> {
    return this.#loaded.feed.rows.sorted().values().flatMap(([key, row]): Array<[string, V]> => {
      try {
        return [[key, row.read()]]
      } catch (error) {
        if (!(error instanceof InvalidValueError)) throw error
        warnOnce('RAFTMESH_INVALID_VALUE', `${this.#loaded.name} leaves ${showKey(fromByteString(key))} out of its loops, because the ` +
          'value is invalid: get() of that key throws the reason. Correct or delete the key')
        return []
      }
    })
  }

  /** A key outside the prefix would look as if it did not exist. */
  #checkKey (key: Key): Uint8Array {
    const { name, span } = this.#loaded
    const bytes = toKey(key)
    if (isWithin(bytes, span)) return bytes
    throw new InvalidArgumentError(`${name} does not cover the key ${showKey(bytes)}: pass the whole key, with the prefix`)
  }
}

class KvBytesMirror extends KvMirror<Uint8Array> implements BytesMirror {
  getText (key: Key): string | undefined {
    const value = this.get(key)
    return value === undefined ? undefined : toText(value)
  }
}

function keyText (key: string): string {
  const bytes = fromByteString(key)
  return textOfKey(bytes) ?? notText(bytes, 'pass its bytes to get(), or use values()')
}
