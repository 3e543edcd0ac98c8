import { describe, expect, it } from 'vitest'
import { encodeBackup, openBackup } from '../../src/backup/backup-file.js'
import { concat } from '../../src/base/bytes.js'
import { BackupError, EncryptionKeyError } from '../../src/errors.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { collect, stream } from '../storage/support.js'
import type { BackupManifest } from '../../src/backup/backup-file.js'

const fields = { namespace: '/raft/a', clusterId: 'ab'.repeat(32), revision: 7, createdAt: '2030-01-01T00:00:00.000Z' }
const manifest: BackupManifest = { id: '0123456789abcdef', chunks: 3, bytes: 30, storedBytes: 30, digest: '', index: 9, term: 2, time: 5 }
const chunks = [1, 2, 3].map(n => new Uint8Array(10).fill(n))

const write = async (keys?: KeyRing): Promise<Uint8Array> => concat(...await collect(encodeBackup(fields, manifest, stream(...chunks), keys)))
const read = async (bytes: Uint8Array, keys?: KeyRing): Promise<Uint8Array[]> => {
  const opened = await openBackup(stream(bytes), keys)
  expect(opened).toMatchObject({ header: fields, manifest })
  return await collect(opened.chunks)
}

describe.each([['plain', undefined], ['sealed', new KeyRing(generateEncryptionKey())]])('a %s backup', (_, keys) => {
  it('is read as it was written', async () => {
    expect(await read(await write(keys), keys)).toEqual(chunks)
  })

  it('is whole even if its receiver overwrites each piece', async () => {
    const pieces: Uint8Array[] = []
    for await (const piece of encodeBackup(fields, manifest, stream(...chunks), keys)) {
      pieces.push(piece.slice())
      piece.fill(0)
    }
    expect(await read(concat(...pieces), keys)).toEqual(chunks)
  })

  it('is read from a source that fills one buffer again and again', async () => {
    const whole = await write(keys)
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
    const whole = await write(keys)
    for (let at = 0; at < whole.length; at++) {
      const changed = Uint8Array.from(whole)
      changed[at] = (changed[at] as number) ^ 1
      // A changed key id asks for a key that nobody has.
      await expect(read(changed, keys)).rejects.toSatisfy(error => error instanceof BackupError || error instanceof EncryptionKeyError)
      await expect(read(whole.subarray(0, at), keys)).rejects.toThrow(BackupError)
    }
    await expect(read(concat(whole, Uint8Array.of(0)), keys)).rejects.toThrow(/follows the end/)
  })
})

it('does not contain the data or the key if it is sealed', async () => {
  const secret = generateEncryptionKey()
  const text = Buffer.from(await write(new KeyRing(secret))).toString('latin1')
  expect(text).not.toContain(secret)
  expect(text).not.toContain('\u0001'.repeat(10))
  expect(Buffer.from(await write()).toString('latin1')).toContain('\u0001'.repeat(10))
})
