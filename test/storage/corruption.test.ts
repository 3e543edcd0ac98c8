import { describe, expect, it } from 'vitest'
import { StoreCorruptError } from '../../src/errors.js'
import { openGroupStorage } from '../../src/storage/group/group-storage.js'
import { KeyLayout } from '../../src/storage/keys.js'
import { bytes, collect, commands, config, diskStore, identity, metaAt, NAMESPACE, random, store, stream, text, write } from './support.js'
import type { OrderedStore, StoreOp } from '../../src/storage/types.js'

/** Tests that damage to a real database is detected and reported. */
const keys = new KeyLayout(NAMESPACE)

async function populated (): Promise<OrderedStore> {
  const on = await diskStore()
  const group = await openGroupStorage(on, NAMESPACE)
  await group.create(identity, config(1, 1, 'a', 'b', 'c'))
  await store(group, on, write(commands(2, 6, 1), { term: 1, vote: 'a', commit: 1 }))
  await store(group, on, write(commands(7, 9, 2), { term: 2, commit: 6 }))
  await group.saveSnapshot(metaAt(4, 1), stream('x'.repeat(600_000), 'tail'), { retain: 3 })
  const ops: StoreOp[] = []
  group.compact(ops, 3, 1)
  await on.batch(ops, { sync: true })
  await store(group, on, write(commands(10, 12, 2)))
  await store(group, on, write([], { term: 3, commit: 9 }), false)
  return on
}

const value = async (on: OrderedStore, key: Uint8Array): Promise<Uint8Array> => new Uint8Array(await on.get(key) ?? [])
const overwrite = async (on: OrderedStore, key: Uint8Array, to: Uint8Array | undefined): Promise<void> => {
  await on.batch([to === undefined ? { type: 'del', key } : { type: 'put', key, value: to }], { sync: true })
}

async function opening (on: OrderedStore): Promise<Error> {
  try {
    await (await openGroupStorage(on, NAMESPACE)).initial(5)
  } catch (error) {
    return error as Error
  }
  throw new Error('it opened')
}

async function refused (on: OrderedStore, words: string | RegExp): Promise<void> {
  const error = await opening(on)
  expect(error).toBeInstanceOf(StoreCorruptError)
  expect(error.message).toContain(NAMESPACE)
  expect(error.message).toContain('on this node is damaged')
  expect(error.message).toMatch(words)
}

describe('a damaged group', () => {
  it('opens if nothing is damaged', async () => {
    const initial = await (await openGroupStorage(await populated(), NAMESPACE)).initial(5)
    expect(initial).toMatchObject({ prevIndex: 3, lastIndex: 12, hardState: { term: 3, commit: 9 } })
  })

  it.each([2, 7, 10])('is refused after a change of any bit of the log record at %i', async first => {
    const on = await populated()
    const key = keys.logRecord(first)
    const whole = await value(on, key)
    const next = random(first)
    const bits = new Set([0, 8, 40, whole.length * 8 - 1, ...Array.from({ length: 12 }, () => Math.floor(next() * whole.length * 8))])
    for (const bit of bits) {
      const flipped = whole.slice()
      flipped[bit >> 3] ^= 1 << (bit & 7)
      await overwrite(on, key, flipped)
      await refused(on, `index ${first}`)
    }
    await overwrite(on, key, whole)
    await openGroupStorage(on, NAMESPACE)
  })

  it('is refused with a truncated, empty or misplaced log record', async () => {
    const on = await populated()
    const key = keys.logRecord(7)
    const whole = await value(on, key)
    for (const to of [whole.slice(0, -1), whole.slice(0, 4), new Uint8Array(0), await value(on, keys.logRecord(10)), new Uint8Array(1000).fill(0xff)]) {
      await overwrite(on, key, to)
      await refused(on, 'index 7')
    }
  })

  it('is refused with a missing log record', async () => {
    for (const [first, words] of [[7, 'entries 7 to 9 are missing'], [2, 'entries 4 to 6 are missing'], [10, 'reached 12 before']] as const) {
      const on = await populated()
      await overwrite(on, keys.logRecord(first), undefined)
      await refused(on, words)
    }
  })

  it('is refused if LevelDB has lost its last writes, and an older log record is visible again', async () => {
    const on = await populated()
    const group = await openGroupStorage(on, NAMESPACE)
    await store(group, on, write(commands(11, 11, 3)))
    await store(group, on, write([], { term: 3, commit: 9 }), false)
    await overwrite(on, keys.logRecord(11), undefined)
    await refused(on, 'index 11 of its log has term 2, but had 3 before')
  })

  it('is refused with a missing or damaged vote, identity or start of the log', async () => {
    for (const [key, words] of [
      [keys.hardState, /vote/], [keys.identity, /identity/], [keys.logStart, /entries 1 to 1 are missing|begins/]
    ] as const) {
      const on = await populated()
      const whole = await value(on, key)
      await overwrite(on, key, undefined)
      await refused(on, words)
      for (let at = 0; at < whole.length; at += 7) {
        const flipped = whole.slice()
        flipped[at] ^= 0x10
        await overwrite(on, key, flipped)
        await refused(on, /cannot be read/)
      }
      await overwrite(on, key, whole.slice(0, 3))
      await refused(on, /cannot be read/)
    }
  })

  it('is refused if the state machine does not match the log', async () => {
    const on = await populated()
    const group = await openGroupStorage(on, NAMESPACE)
    await expect(group.initial(13)).rejects.toThrow('its state machine has applied index 13, but its log ends at 12')
    await expect(group.initial(2)).rejects.toThrow('entries between them are missing')
  })

  it('is refused without the snapshot before its compacted log', async () => {
    const on = await populated()
    const [manifest] = (await openGroupStorage(on, NAMESPACE)).snapshots()
    await overwrite(on, keys.manifest(4, manifest.id), undefined)
    await refused(on, 'there is no snapshot of the entries before')
  })

  it('is refused with an incomplete snapshot or a damaged manifest', async () => {
    const on = await populated()
    const [manifest] = (await openGroupStorage(on, NAMESPACE)).snapshots()
    expect(manifest.chunks).toBe(3)
    const chunk = await value(on, keys.chunk(manifest.id, 1))
    await overwrite(on, keys.chunk(manifest.id, 1), undefined)
    await refused(on, 'has 2 of 3 chunks')
    await overwrite(on, keys.chunk(manifest.id, 1), chunk)
    const at = keys.manifest(4, manifest.id)
    const whole = await value(on, at)
    await overwrite(on, at, Uint8Array.from(whole, (byte, i) => i === 20 ? byte ^ 1 : byte))
    await refused(on, 'manifest')
  })

  it('detects a damaged chunk before it returns its bytes', async () => {
    const on = await populated()
    const group = await openGroupStorage(on, NAMESPACE)
    const [manifest] = group.snapshots()
    const chunk = await value(on, keys.chunk(manifest.id, 1))
    chunk[chunk.length - 1] ^= 1
    await overwrite(on, keys.chunk(manifest.id, 1), chunk)
    const seen: string[] = []
    const read = async (): Promise<void> => { for await (const raw of group.openSnapshot(manifest)) seen.push(text(raw) ?? '') }
    await expect(read()).rejects.toThrow(StoreCorruptError)
    expect(seen).toHaveLength(1)
    await expect(collect(group.chunks(manifest, 1))).rejects.toThrow(StoreCorruptError)
  })

  it('detects a damaged named value when it is read', async () => {
    const on = await populated()
    const group = await openGroupStorage(on, NAMESPACE)
    const ops: StoreOp[] = []
    group.putStable(ops, 'promise', bytes('to these founders'))
    group.putStable(ops, 'other', bytes('x'))
    await on.batch(ops, { sync: true })
    await overwrite(on, keys.named('promise'), await value(on, keys.named('other')))
    await expect(group.getStable('promise')).rejects.toThrow(/'promise'/)
    expect(text(await group.getStable('other'))).toBe('x')
  })

  it('detects a log record that is damaged after the start', async () => {
    const on = await populated()
    const group = await openGroupStorage(on, NAMESPACE)
    const whole = await value(on, keys.logRecord(7))
    whole[whole.length - 1] ^= 1
    await overwrite(on, keys.logRecord(7), whole)
    await expect(group.read(7, 1 << 20)).rejects.toThrow(StoreCorruptError)
    await overwrite(on, keys.logRecord(7), undefined)
    await expect(group.read(8, 1 << 20)).rejects.toThrow(/index 7 is missing/)
    expect(await group.read(4, 1)).toHaveLength(1)
  })

  it('reports a clear error if any single value is replaced by garbage', async () => {
    const on = await populated()
    const next = random(99)
    const all = (await collect(on.range(keys.all))).flat()
    for (const [key, whole] of all) {
      for (const garbage of [new Uint8Array(0), bytes('garbage'), Uint8Array.from({ length: 64 }, () => Math.floor(next() * 256))]) {
        await overwrite(on, key, garbage)
        const chunk = text(key)?.includes('snap/chunk') === true
        const opened = openGroupStorage(on, NAMESPACE).then(async group => await group.initial(5))
        if (chunk) await opened
        else await expect(opened, text(key)).rejects.toThrow(StoreCorruptError)
      }
      await overwrite(on, key, whole)
    }
  })
})
