import type * as fc from 'fast-check'
import type { ErrorClass } from './support.js'

/** A decoder of bytes from a peer or from disk, with its guarantees. */
export interface Decoder<T = unknown> {
  /** The name, which is also the name of its file in `corpus/`. */
  readonly name: string
  /** Encoded messages of every kind, as the current version writes them. */
  readonly valid: fc.Arbitrary<Uint8Array>
  readonly decode: (bytes: Uint8Array) => T
  readonly encode: (value: T) => Uint8Array
  /** The error classes of its refusals. It must throw no others. */
  readonly refuses: readonly ErrorClass[]
  /** Whether the messages are protobuf, so that their fields can be changed one by one. */
  readonly protobuf?: boolean
  /** Whether each value has only one valid encoding. */
  readonly canonical?: boolean
  /** Checks the additional rules that the program relies on. All numbers must always be safe integers of at least 0. */
  readonly sound?: (value: T) => boolean
  /** Returns the part of a result that is created from the bytes. Default: the whole result. */
  readonly made?: (value: T) => unknown
}

/** Removes the type parameter, so that decoders of different types fit into one list. */
export function decoder<T> (of: Decoder<T>): Decoder {
  return of as unknown as Decoder
}
