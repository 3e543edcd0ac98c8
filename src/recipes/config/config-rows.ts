import { hasPrefix } from '../../base/bytes.js'
import { encodeText, ownPrefix } from '../shared/names.js'
import { RETENTION_ROW } from '../shared/retention.js'
import type { Jump } from '../../kv/commands/jumps.js'

/**
 * The rows of a project:
 *
 *   a                                                  the option `history` of the last writer that has passed it
 *   k<key>                                             the current value, or that the key is deleted. Never removed, so versions continue
 *   h<length of key, 2 bytes><key><count, 8 bytes>     one row for each version that is kept
 *
 * The length separates the history of a key from those of longer keys that begin with it. The count is the number of writes of the key,
 * which is also the version of its current row. {@link versionAt} makes the version that programs see of it.
 */
export interface ConfigKeys {
  readonly retention: Uint8Array
  readonly heads: Uint8Array
  readonly head: (key: string) => Uint8Array
  readonly history: (key: string) => Uint8Array
  readonly version: (key: string, count: number) => Uint8Array
}

/** Fields of a program's own that are stored with a version, such as its author. */
export type ConfigMetadata = Readonly<Record<string, string>>

/** A version of a key as it is stored. `value` is undefined for a deletion. */
export interface Stored { readonly value: Uint8Array | undefined, readonly metadata: ConfigMetadata }

/** Maximum length of a key, in bytes. */
export const MAX_CONFIG_KEY = 1_024

const DELETED = 0
const SET = 1
/** Length of what comes before the metadata: the kind, and the length of the metadata in 4 bytes. */
const HEADER = 5

export function configKeys (project: string): ConfigKeys {
  const prefix = ownPrefix('config', project)
  const under = (letter: string, ...parts: Uint8Array[]): Uint8Array => Buffer.concat([prefix, Buffer.from(letter), ...parts])
  const bytes = (key: string): Uint8Array => encodeText(key, MAX_CONFIG_KEY, 'The key')
  const history = (key: string): Uint8Array => {
    const name = bytes(key)
    return under('h', Uint8Array.of(name.length >> 8, name.length & 0xff), name)
  }
  return {
    retention: under(RETENTION_ROW),
    heads: under('k'),
    head: key => under('k', bytes(key)),
    history,
    version (key, count) {
      const number = new DataView(new ArrayBuffer(8))
      number.setBigUint64(0, BigInt(count))
      return Buffer.concat([history(key), new Uint8Array(number.buffer)])
    }
  }
}

export function encodeStored ({ value, metadata }: Stored): Uint8Array {
  const fields = Object.keys(metadata).length === 0 ? Buffer.alloc(0) : Buffer.from(JSON.stringify(metadata))
  const header = Buffer.alloc(HEADER)
  header.writeUInt8(value === undefined ? DELETED : SET)
  header.writeUInt32BE(fields.length, 1)
  return new Uint8Array(Buffer.concat([header, fields, value ?? Buffer.alloc(0)]))
}

/** Returns a copy, so that the caller may change it. Bytes that `encodeStored` did not write count as a deletion. */
export function decodeStored (stored: Uint8Array): Stored {
  const bytes = Buffer.from(stored.buffer, stored.byteOffset, stored.byteLength)
  const end = bytes.length < HEADER ? Infinity : HEADER + bytes.readUInt32BE(1)
  const metadata = end > bytes.length ? undefined : parseMetadata(bytes.toString('utf8', HEADER, end))
  if (metadata === undefined) return { value: undefined, metadata: {} }
  return { value: bytes[0] === SET ? new Uint8Array(bytes.subarray(end)) : undefined, metadata }
}

/** Returns undefined if the text is not from `encodeStored`. Every client with the right to write can store anything here. */
function parseMetadata (text: string): ConfigMetadata | undefined {
  if (text === '') return {}
  try {
    const metadata: unknown = JSON.parse(text)
    return isMetadata(metadata) ? metadata : undefined
  } catch {
    return undefined
  }
}

export function isMetadata (value: unknown): value is ConfigMetadata {
  return typeof value === 'object' && value !== null && Object.values(value).every(field => typeof field === 'string')
}

/**
 * Returns the version that a key has got from its write number `count`, at a revision. The floor is added here and not in the rows, so the
 * history of a key has no holes, and clients of 0.8.0 can go on writing it.
 */
export function versionAt (count: number, revision: number, jumps: readonly Jump[]): number {
  return count + (jumps.findLast(({ from }) => from <= revision)?.floor ?? 0)
}

/** Returns the only count that can have this version. */
export function countOf (version: number, jumps: readonly Jump[]): number {
  return version - (jumps.findLast(({ floor }) => floor < version)?.floor ?? 0)
}

const ROOT = Buffer.from('\0config/')

/** Returns whether a key begins like the rows of configurations. */
export const isOfConfig = (key: Uint8Array): boolean => hasPrefix(key, ROOT)

/** Returns whether a row has the current value of a key of a configuration. */
export const isConfigHead = (key: Uint8Array): boolean => isOfConfig(key) && key[key.indexOf(0, 1) + 1] === 'k'.charCodeAt(0)
