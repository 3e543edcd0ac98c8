import { Cipheriv } from 'node:crypto'
import { describe, expect, it, vi } from 'vitest'
import { EncryptionKeyError, StoreCorruptError } from '../../src/errors.js'
import { counterNonce, EncryptionKey, sealAt } from '../../src/crypto/index.js'
import { decodeEpochs, encodeEpochs } from '../../src/storage/at-rest/epochs.js'
import { KeyLayout } from '../../src/storage/keys.js'
import { encodeSealed } from './sealed-records.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { openGroupStorage } from '../../src/storage/group/group-storage.js'
import { copyOf, dumpRows, held, idOf, ids, Lines, NEW, OLD, open, OTHER, populate, rewritten, ring } from './at-rest-support.js'
import { byteString } from '../../src/base/bytes.js'
import { freeIfMarked, markFreeable } from '../../src/base/memory/free.js'
import { openMachine } from '../kv/store/support.js'
import { entry, kvPut, ManualTimers } from '../machine/support.js'
import { bytes, collect, NAMESPACE, metaAt, settled, stream, text } from './support.js'
import type { KeyRing } from '../../src/crypto/index.js'
import type { GroupStorage, OrderedStore } from '../../src/storage/types.js'

const keys = new KeyLayout(NAMESPACE)

async function refusal (on: OrderedStore, key: KeyRing | undefined): Promise<Error> {
  try {
    await held(on, key)
  } catch (error) {
    return error as Error
  }
  throw new Error('it opened')
}

const put = async (on: OrderedStore, key: Uint8Array, value: Uint8Array): Promise<void> => { await on.batch([{ type: 'put', key, value }], { sync: true }) }
/** Returns the kind of a record from its key. Records of the state machine have their part: `h` for history, `y` for pages, `z` for their list. */
const kindOf = (key: Uint8Array): string => byteString(key.subarray(keys.all.gte.length)).replace(/^(data\/r)....(.).*/s, '$1/$2').replace(/[^a-z/-].*/s, '')

/** Returns all entries but the pages of rows, which have the keys of their segments. */
const records = async (on: OrderedStore): Promise<Array<[Uint8Array, Uint8Array]>> => (await dumpRows(on)).filter(([key]) => !keys.isPage(key))

describe('encryption at rest', () => {
  it('returns all data after a restart, and stores none of it in plain text', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const plain = new MemoryOrderedStore()
    await populate(plain, undefined)
    expect(await held(on, ring(OLD))).toEqual(await held(plain))
    expect(await held(plain)).toMatchObject({ promise: 'secret promise', applied: 9, snapshots: ['secret of the snapshot'] })
    const holds = async (on: OrderedStore): Promise<number> => (await dumpRows(on)).filter(([, value]) => byteString(value).includes('secret')).length
    expect(await holds(plain)).toBeGreaterThan(3)
    expect(await holds(on)).toBe(0)
  })

  it('seals every record except the record of epochs, and has no name of a row', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const rows = await dumpRows(on)
    expect(rows.filter(([key]) => byteString(key).endsWith('k7'))).toEqual([])
    expect((await records(on)).filter(([, value]) => value[0] !== 0x82).map(([key]) => byteString(key))).toEqual([byteString(keys.epochs)])
    expect(new Set(rows.map(([key]) => kindOf(key)))).toEqual(new Set([
      'data/m', 'data/p', 'data/r/h', 'data/r/y', 'data/r/z', 'epochs', 'log/', 'snap/chunk/', 'snap/manifest/', 'stable/named/promise', 'stable/raft/hard-state',
      'stable/raft/identity', 'stable/raft/log-start', 'stage/manifest'
    ]))
  })

  it('lets other work run while it seals many rows', async () => {
    const [on, clock] = [new MemoryOrderedStore(), new ManualTimers()]
    const kv = await openMachine(on, { vault: (await openGroupStorage(on, NAMESPACE, { keys: ring(OLD) })).vault, clock })
    await kv.apply(Array.from({ length: 5_000 }, (_, i) => entry(i + 1, kvPut(`k${i}`, 'v'))))
    // Time passes only while pages are sealed.
    using seals = vi.spyOn(Cipheriv.prototype, 'update')
    clock.now = () => 10 * seals.mock.calls.length
    const [flushed, seen] = [kv.flush(), new Set<number>()]
    for (; kv.durableIndex === 0; await settled()) seen.add(seals.mock.calls.length)
    await flushed
    expect(seen.size).toBeGreaterThan(5)
  })

  it('frees a large value that may be freed once it is sealed, and no other', async () => {
    const { vault } = (await open(new MemoryOrderedStore(), ring(OLD))).group
    const at = bytes('place')
    const [kept, spent] = [new Uint8Array(100_000).fill(7), markFreeable(new Uint8Array(100_000).fill(7))]
    for (const value of [kept, spent]) {
      const op = vault.put(at, value) as { value: Uint8Array }
      expect(value).toHaveLength(100_000)
      expect(Buffer.compare(vault.open(at, op.value), kept)).toBe(0)
      expect(freeIfMarked(op.value)).toBe(value === spent)
    }
    expect([kept.length, spent.length]).toEqual([100_000, 0])
  })

  it('does not change the format of a namespace without a key', async () => {
    const on = new MemoryOrderedStore()
    const { group } = await populate(on, undefined)
    expect((await records(on)).map(([, value]) => value[0]).every(format => format < 0x80)).toBe(true)
    expect(await on.get(keys.epochs)).toBeUndefined()
    expect(group.atRest).toEqual({ needs: [], plain: true, rewritten: 0 })
  })

  it('refuses a record that was moved to another place', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const rows = (await records(on)).filter(([key]) => byteString(key) !== byteString(keys.epochs))
    for (const [key, value] of rows) {
      const others = rows.filter(([other]) => byteString(other) !== byteString(key))
      expect(others.length).toBeGreaterThan(10)
      const vault = (await openGroupStorage(await copyOf(on), NAMESPACE, { keys: ring(OLD) })).vault
      expect(() => vault.open(key, value)).not.toThrow()
      for (const [other] of others) expect(() => vault.open(other, value)).toThrow(/for another place/)
      const elsewhere = new KeyLayout('/raft/elsewhere')
      expect(() => vault.open(new Uint8Array([...elsewhere.all.gte, ...key.subarray(keys.all.gte.length)]), value)).toThrow(/for another place/)
    }
  })

  it.each([
    'log/', 'stable/raft/hard-state', 'stable/raft/identity', 'stable/raft/log-start', 'snap/manifest/', 'stage/manifest', 'stable/named/promise', 'data/r/h',
    'data/r/y', 'data/r/z', 'data/m', 'snap/chunk/'
  ])('is damaged, and says so, with another record of its own under %s', async kind => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const rows = await dumpRows(on)
    const [key] = rows.find(([key]) => kindOf(key) === kind) as [Uint8Array, Uint8Array]
    const [, value] = rows.filter(([other]) => byteString(other) !== byteString(key)).sort(([a], [b]) => Number(kindOf(b) === kind) - Number(kindOf(a) === kind))[0]
    await put(on, key, value)
    const error = await refusal(on, ring(OLD))
    expect(error).toBeInstanceOf(StoreCorruptError)
    expect(error.message).toMatch(/\/raft\/test on this node is damaged: /)
  })

  it('detects a change of any byte of any record', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const { vault } = await openGroupStorage(await copyOf(on), NAMESPACE, { keys: ring(OLD) })
    let flips = 0
    for (const [key, value] of await records(on)) {
      if (byteString(key) === byteString(keys.epochs)) continue
      for (let at = 0; at < Math.min(value.length, 400); at++) {
        const flipped = value.slice()
        flipped[at] ^= 1 << at % 8
        expect(() => vault.open(key, flipped), `${kindOf(key)} at ${at}`).toThrow()
        flips++
      }
      for (const length of [0, 1, 12, 13, 28, value.length - 1]) expect(() => vault.open(key, value.subarray(0, length))).toThrow()
    }
    expect(flips).toBeGreaterThan(1_000)
  })

  it('does not open if the record of epochs is changed or missing', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const record = await on.get(keys.epochs) as Uint8Array
    for (let at = 0; at < record.length; at++) {
      await put(on, keys.epochs, record.map((byte, i) => i === at ? byte ^ 1 : byte))
      expect(await refusal(on, ring(OLD))).toBeInstanceOf(StoreCorruptError)
    }
    await on.batch([{ type: 'del', key: keys.epochs }], { sync: true })
    for (const key of [ring(OLD), undefined]) expect((await refusal(on, key)).message).toMatch(/damaged: it is encrypted, but the record that its keys are derived from is missing/)
    await expect(open(on, ring(OLD))).rejects.toThrow(StoreCorruptError)
    expect(await on.get(keys.epochs)).toBeUndefined()
  })

  it('refuses forged records in plain text', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const plain = new MemoryOrderedStore()
    await populate(plain, undefined)
    const forged = await copyOf(on)
    await put(forged, keys.hardState, await plain.get(keys.hardState) as Uint8Array)
    expect((await refusal(forged, ring(OLD))).message).toMatch(/its vote cannot be read \(it is not sealed, and all records of this namespace are\)/)
    // Anyone can compute a valid checksum.
    const record = decodeEpochs(keys.epochs, await on.get(keys.epochs) as Uint8Array)
    await put(forged, keys.epochs, encodeEpochs(keys.epochs, { ...record, plain: true }))
    expect((await refusal(forged, ring(OLD))).message).toMatch(/not written by a holder of its key/)
  })

  it('refuses a missing or wrong key, and names the key that it needs', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const none = await refusal(on, undefined)
    expect(none).toBeInstanceOf(EncryptionKeyError)
    expect(none.message).toBe(`The data of ${NAMESPACE} on this node is encrypted with key ${idOf(OLD)}, but no key was given: ` +
      'pass that key with --key-file FILE, or join with that key as encryptionKey, and with encryptAtRest')
    const wrong = await refusal(on, ring(NEW, OTHER))
    expect(wrong).toBeInstanceOf(EncryptionKeyError)
    expect(wrong.message).toContain(`is encrypted with key ${idOf(OLD)}, but the key ring has only ${idOf(NEW)}, ${idOf(OTHER)}: add that key`)
    expect(wrong.message).not.toContain('\n')
    const impostor = ring(NEW)
    Object.defineProperty(impostor, 'get', { value: () => impostor.current })
    expect(await refusal(on, impostor)).toBeInstanceOf(EncryptionKeyError)
    // No attempt has changed anything.
    expect(await held(on, ring(OLD))).toMatchObject({ applied: 9 })
  })

  it.each([['another key', ring(NEW)], ['no key', undefined]])('opens with %s if the first key has encrypted nothing', async (_, key) => {
    const on = new MemoryOrderedStore()
    await (await open(on, ring(OLD))).group.close()
    await populate(on, key)
    expect(await held(on, key)).toMatchObject({ applied: 9 })
  })

  it('stays secure if a copy of a running virtual machine uses the same random bytes', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const resume = async (): Promise<GroupStorage> => await openGroupStorage(await copyOf(on), NAMESPACE, { keys: ring(OLD), randomId: ids(1_000) })
    const write = ({ vault }: GroupStorage, value: Uint8Array): Uint8Array => {
      const op = vault.put(keys.hardState, value)
      if (op.type !== 'put') throw new Error('no value')
      return op.value
    }
    const copies = [await resume(), await resume()]
    const texts = [bytes('what one writes'), bytes('another\'s words')]
    const sealed = copies.map((copy, i) => write(copy, texts[i]))
    // With the same key and nonce, the difference of the ciphertexts would be that of the texts.
    const [a, b] = sealed.map(value => value.subarray(-16 - texts[0].length, -16))
    expect(a.map((byte, i) => byte ^ b[i])).not.toEqual(texts[0].map((byte, i) => byte ^ texts[1][i]))
    for (const [i, value] of sealed.entries()) expect(copies[1 - i].vault.open(keys.hardState, value)).toEqual(texts[i])
    // Check that both copies use the same random bytes: the same text gives the same ciphertext.
    const [same, again] = copies.map(copy => write(copy, texts[0]))
    expect(same).toEqual(again)
  })

  it('opens records that earlier versions have sealed with a counter as the nonce', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, ring(OLD))
    const { epochs } = decodeEpochs(keys.epochs, await on.get(keys.epochs) as Uint8Array)
    const { number, salt } = epochs[0]
    const before = await held(on, ring(OLD))
    const { vault } = await openGroupStorage(await copyOf(on), NAMESPACE, { keys: ring(OLD) })
    const key = new EncryptionKey(OLD).derive('at rest', salt, [NAMESPACE])
    for (const [counter, [at, stored]] of (await records(on)).entries()) {
      if (byteString(at) === byteString(keys.epochs)) continue
      await put(on, at, encodeSealed({ epoch: number, nonce: counterNonce(counter), box: sealAt(key, counter, vault.open(at, stored), at) }))
    }
    expect(new Set((await records(on)).map(([, value]) => value[0]))).toEqual(new Set([0x81, 10]))
    expect(await held(on, ring(OLD))).toEqual(before)
  })

  it('never uses a nonce twice with one key, also after restarts and crashes', async () => {
    let on = new MemoryOrderedStore({ record: true })
    const seen = new Set<string>()
    const look = (batches: readonly { ops: ReadonlyArray<{ type: string, value?: Uint8Array }> }[]): void => {
      for (const { value } of batches.flatMap(({ ops }) => ops)) {
        if (value?.[0] !== 0x82) continue
        const place = Buffer.from(value.subarray(1, 21)).toString('hex')
        expect(seen.has(place), place).toBe(false)
        seen.add(place)
      }
    }
    const opened = await populate(on, ring(OLD))
    look(on.history)
    await opened.group.close()
    for (let start = 0; start < 3; start++) {
      on = on.crash()
      const { group } = await open(on, ring(OLD))
      await group.saveSnapshot(metaAt(9, 1), stream(`start ${start}`), { retain: 2 })
      look(on.history)
      await group.close()
    }
    expect(seen.size).toBeGreaterThan(20)
  })

  it('seals old records again after many starts, so that the record of epochs stays small', async () => {
    const on = new MemoryOrderedStore()
    await (await populate(on, ring(OLD))).group.close()
    const before = await held(on, ring(OLD))
    for (let start = 0; start < 70; start++) {
      const opened = await open(on, ring(OLD))
      await rewritten(opened)
      await opened.group.close()
    }
    expect((await on.get(keys.epochs) as Uint8Array).length).toBeLessThan(64 * 60 + 100)
    expect(await held(on, ring(OLD))).toEqual(before)
  })
})

describe('snapshots between nodes with and without encryption', () => {
  it.each([['sealed', 'plain', OLD, undefined], ['plain', 'sealed', undefined, NEW], ['sealed', 'otherwise sealed', OLD, NEW]] as const)('%s to %s', async (_from, _to, from, to) => {
    const sender = await open(new MemoryOrderedStore(), from === undefined ? undefined : ring(from))
    const on = new MemoryOrderedStore()
    const receiver = await open(on, to === undefined ? undefined : ring(to))
    const state = 'state '.repeat(100_000)
    const manifest = await sender.group.saveSnapshot(metaAt(7, 1), stream(state), { retain: 1 })
    const staging = await receiver.group.stage(manifest)
    for await (const chunk of sender.group.chunks(manifest, 0)) await staging.write(chunk)
    await staging.finish()
    expect(text(Buffer.concat(await collect(receiver.group.openStaged(manifest))))).toBe(state)
    const rows = await dumpRows(on)
    expect(rows.filter(([, value]) => value[0] === 0x82).length).toBe(to === undefined ? 0 : rows.length - 1)
  })
})

describe('data from before encryption', () => {
  it('can be read at once, and is encrypted in the background', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, undefined)
    const before = await held(on)
    const { all, log } = new Lines()
    const opened = await open(on, ring(OLD), log)
    expect(opened.atStart).toMatchObject({ key: idOf(OLD), plain: true })
    expect(await held(on, ring(OLD))).toEqual(before)
    await rewritten(opened)
    expect(opened.group.atRest).toMatchObject({ key: idOf(OLD), needs: [idOf(OLD)], plain: false })
    expect(opened.group.atRest.rewritten).toBeGreaterThan(1_000)
    expect(all.at(-1)).toBe(`${NAMESPACE}: all data on this node is now sealed with key ${idOf(OLD)}, and needs no other key`)
    await opened.group.close()
    expect((await records(on)).filter(([, value]) => value[0] !== 0x82).map(([key]) => byteString(key))).toEqual([byteString(keys.epochs)])
    expect(await held(on, ring(OLD))).toEqual(before)
  })

  it('can still be read from an older snapshot of the store', async () => {
    const on = new MemoryOrderedStore()
    await populate(on, undefined)
    const mayFold = Promise.withResolvers<boolean>()
    on.segments.hasRoom = async () => await mayFold.promise
    const opened = await open(on, ring(OLD))
    const { source, close } = await opened.kv.snapshot()
    mayFold.resolve(true)
    await vi.waitUntil(() => on.segments.held.bytes > 0)
    expect(byteString(Buffer.concat(await collect(source)))).toContain('secret 9')
    await close()
    await rewritten(opened)
  })
})
