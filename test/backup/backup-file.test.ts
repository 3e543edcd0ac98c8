import { describe, expect, it } from 'vitest'
import { encodeBackup, openBackup } from '../../src/backup/backup-file.js'
import { concat } from '../../src/base/bytes.js'
import { BackupError, EncryptionKeyError } from '../../src/errors.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { sha256 } from '../../src/storage/group/chunks.js'
import { collect, stream } from '../storage/support.js'
import type { BackupManifest } from '../../src/backup/backup-file.js'

const fields = { namespace: '/raft/a', clusterId: 'ab'.repeat(32), revision: 7, createdAt: '2030-01-01T00:00:00.000Z' }
const base = { id: '0123456789abcdef', index: 9, term: 2, time: 5 }
const totals = { chunks: 3, bytes: 30, storedBytes: 30, digest: '' }
const MANIFESTS: Record<number, BackupManifest> = { 1: { ...base, ...totals }, 3: { ...base, estimatedBytes: 20 } }
const chunks = [1, 2, 3].map(n => new Uint8Array(10).fill(n))
const ring = new KeyRing(generateEncryptionKey())

const encode = (version: number, keys?: KeyRing) => encodeBackup(fields, MANIFESTS[version], stream(...chunks), keys, { totals: () => totals })

/** Renews the checksums of records, which needs no key. */
function withChecksums (line: Uint8Array, records: Uint8Array[]): Uint8Array[] {
  let hash = sha256(line)
  return records.map(record => concat(record.subarray(0, 4), hash = sha256(concat(hash, record.subarray(36))), record.subarray(36)))
}

describe.each([
  ['plain', 1, undefined], ['sealed', 1, ring], ['plain', 3, undefined], ['sealed', 3, ring]
])('a %s backup of format %d', (_, version, keys) => {
  const write = async (): Promise<Uint8Array> => concat(...await collect(encode(version, keys)))
  const read = async (bytes: Uint8Array): Promise<Uint8Array[]> => {
    const opened = await openBackup(stream(bytes), keys)
    expect(opened).toMatchObject({ header: { ...fields, version }, manifest: MANIFESTS[version] })
    const all = await collect(opened.chunks)
    expect(opened.totals()).toMatchObject(totals)
    return all
  }

  it('is read as it was written', async () => {
    expect(await read(await write())).toEqual(chunks)
  })

  it('is whole even if its receiver overwrites each piece', async () => {
    const pieces: Uint8Array[] = []
    for await (const piece of encode(version, keys)) {
      pieces.push(piece.slice())
      piece.fill(0)
    }
    expect(await read(concat(...pieces))).toEqual(chunks)
  })

  it('is read from a source that fills one buffer again and again', async () => {
    const whole = await write()
    const source = async function * (): AsyncGenerator<Uint8Array> {
      const buffer = new Uint8Array(7)
      for (let at = 0; at < whole.length; at += buffer.length) {
        const part = whole.subarray(at, at + buffer.length)
        buffer.set(part)
        yield buffer.subarray(0, part.length)
      }
    }
    expect(await collect((await openBackup(source(), keys)).chunks)).toEqual(chunks)
  })

  it('is refused if any byte is missing or was changed', async () => {
    const whole = await write()
    for (let at = 0; at < whole.length; at++) {
      const changed = Uint8Array.from(whole)
      changed[at] = (changed[at] as number) ^ 1
      // A changed key id asks for a key that nobody has.
      await expect(read(changed)).rejects.toSatisfy(error => error instanceof BackupError || error instanceof EncryptionKeyError)
      await expect(read(whole.subarray(0, at))).rejects.toThrow(BackupError)
    }
    await expect(read(concat(whole, Uint8Array.of(0)))).rejects.toThrow(/follows the end/)
  })

  it('is refused if a record is left out, repeated or moved, even with right checksums if it is sealed', async () => {
    const [line, ...records] = await collect(encode(version, keys))
    const file = (changed: Uint8Array[]): Uint8Array => concat(line, ...keys === undefined ? changed : withChecksums(line, changed))
    expect(await read(file(records))).toEqual(chunks)
    for (const [at, record] of records.entries()) {
      const moved = at === 0 ? [] : [records.toSpliced(at - 1, 2, record, records[at - 1])]
      for (const changed of [records.toSpliced(at, 1), records.toSpliced(at, 0, record), ...moved]) {
        await expect(read(file(changed))).rejects.toThrow(BackupError)
      }
    }
  })
})

it('does not contain the data or the key if it is sealed', async () => {
  const secret = generateEncryptionKey()
  const text = Buffer.concat(await collect(encode(3, new KeyRing(secret)))).toString('latin1')
  expect(text).not.toContain(secret)
  expect(text).not.toContain('\u0001'.repeat(10))
  expect(Buffer.concat(await collect(encode(3))).toString('latin1')).toContain('\u0001'.repeat(10))
})
