import { createHmac } from 'node:crypto'
import { CodecError, Reader, withChecksum, verifyChecksum, Writer } from '../../base/codec.js'
import { equalBytes, hex } from '../../base/bytes.js'
import { Sealer } from '../../crypto/index.js'
import { sealedHeader } from './sealed-record.js'
import type { EncryptionKey } from '../../crypto/index.js'

/**
 * The time in which one derived key seals a group's records. An epoch begins at every opening of the storage, and when the key ring's
 * current key changes. So no key lasts for ever, and a counter that starts again from 0 after a crash does no harm. See `Sealer` for why
 * the counter alone would not be enough.
 */
export class Epoch {
  readonly keyId: string
  readonly check: Uint8Array
  readonly key: Uint8Array
  readonly #sealer: Sealer
  #header: Uint8Array | undefined
  readonly #tagKey: Uint8Array

  constructor (readonly number: number, readonly idBytes: Uint8Array, readonly salt: Uint8Array, key: EncryptionKey, namespace: string) {
    this.keyId = hex(idBytes)
    this.key = key.derive('at rest', salt, [namespace])
    this.#sealer = new Sealer(this.key, key.derive('at rest nonces', salt, [namespace]))
    this.check = key.derive('at rest check', salt, [namespace]).subarray(0, CHECK_BYTES)
    this.#tagKey = key.derive('at rest epochs', salt, [namespace])
  }

  /** Returns a value as the sealed record for the key `at`. */
  seal (at: Uint8Array, value: Uint8Array): Uint8Array { return this.#sealer.seal(value, at, this.#header ??= sealedHeader(this.number)) }

  /** Returns the tag that proves that a holder of the key wrote the record of epochs. */
  tag (at: Uint8Array, body: Uint8Array): Uint8Array {
    return new Uint8Array(createHmac('sha256', this.#tagKey).update(at).update(body).digest())
  }
}

/** An epoch as it is on disk. It has no secrets. `check` tells whether a key with that id is the right one. */
export interface EpochRecord {
  readonly number: number
  readonly idBytes: Uint8Array
  readonly salt: Uint8Array
  readonly check: Uint8Array
}

/** The record of all epochs whose keys are needed to read the data. */
export interface EpochsRecord {
  /** Whether unencrypted records may be left from before encryption was turned on. */
  readonly plain: boolean
  /** At least one epoch, by ascending number. */
  readonly epochs: readonly EpochRecord[]
  /**
   * Authenticates the other fields with the last epoch's key. Otherwise anybody who can write to the disk could claim that unencrypted
   * records are valid.
   */
  readonly tag: Uint8Array
}

/** Type of this record. The lower numbers are used in records.ts. */
const EPOCHS = 10
const ID_BYTES = 8
export const SALT_BYTES = 32
const CHECK_BYTES = 16
const TAG_BYTES = 32

export function encodeEpochs (key: Uint8Array, { plain, epochs, tag }: EpochsRecord): Uint8Array {
  return withChecksum(EPOCHS, key, new Writer().raw(epochsBody(plain, epochs)).raw(tag).finish())
}

/** Returns the bytes that the tag covers. */
export function epochsBody (plain: boolean, epochs: readonly EpochRecord[]): Uint8Array {
  const body = new Writer().u8(plain ? 1 : 0).u32(epochs.length)
  for (const { number, idBytes, salt, check } of epochs) body.u32(number).raw(idBytes).raw(salt).raw(check)
  return body.finish()
}

export function decodeEpochs (key: Uint8Array, stored: Uint8Array): EpochsRecord {
  const body = new Reader(verifyChecksum(EPOCHS, key, stored))
  const plain = body.u8()
  const count = body.u32()
  if (plain > 1) throw new CodecError(`the mark for unencrypted records is ${plain}, not 0 or 1`)
  if (count === 0 || body.left !== count * (4 + ID_BYTES + SALT_BYTES + CHECK_BYTES) + TAG_BYTES) {
    throw new CodecError(`${count} epochs don't fit ${body.left} bytes`)
  }
  const epochs: EpochRecord[] = []
  for (let last = 0; epochs.length < count; last = epochs[epochs.length - 1].number) {
    const epoch = {
      number: body.u32(),
      idBytes: new Uint8Array(body.raw(ID_BYTES)),
      salt: new Uint8Array(body.raw(SALT_BYTES)),
      check: new Uint8Array(body.raw(CHECK_BYTES))
    }
    if (epoch.number <= last) throw new CodecError(`epoch ${epoch.number} comes after epoch ${last}`)
    epochs.push(epoch)
  }
  return { plain: plain === 1, epochs, tag: new Uint8Array(body.raw(TAG_BYTES)) }
}

/** Encodes the record of epochs, with a tag from the last epoch. */
export function taggedEpochs (at: Uint8Array, plain: boolean, epochs: readonly Epoch[]): Uint8Array {
  const tag = epochs[epochs.length - 1].tag(at, epochsBody(plain, epochs))
  return encodeEpochs(at, { plain, epochs, tag })
}

/** Returns whether the tag of a record is right. `last`: its last epoch. */
export function isTagged (at: Uint8Array, { plain, epochs, tag }: EpochsRecord, last: Epoch): boolean {
  return equalBytes(last.tag(at, epochsBody(plain, epochs)), tag)
}
