import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { directoryBytes } from '../../../src/storage/index.js'
import { KeyLayout } from '../../../src/storage/keys.js'
import { bytes, diskStore, random, temporaryDirectory } from '../support.js'
import type { StoreOp } from '../../../src/storage/types.js'

const signal = new AbortController().signal
const search = { thorough: true, random: random(1), signal }
const puts = (keys: readonly Uint8Array[], size: number): StoreOp[] => keys.map(key => ({ type: 'put', key, value: randomBytes(size) }))
const deletions = (keys: readonly Uint8Array[]): StoreOp[] => keys.map(key => ({ type: 'del', key }))

it.each([['in the same file', false], ['in a later file, before a restart', true]])('frees the space of values that were deleted %s', async (_, isLater) => {
  const path = await temporaryDirectory()
  let store = await diskStore(path)
  const keys = Array.from({ length: 1_000 }, (_, i) => bytes(`x/${i}`))
  await store.batch(puts(keys, 2_000), { sync: false })
  if (isLater) {
    await store.releaseFiles({ slackBytes: 0, signal })
    expect(await store.findGarbage(search)).toEqual([])
  }
  await store.batch(deletions(keys.slice(1)), { sync: false })
  if (isLater) {
    await store.close()
    store = await diskStore(path)
  }
  await store.releaseFiles({ slackBytes: 0, signal })
  expect(await directoryBytes(path)).toBeGreaterThan(2e6)
  for (const range of await store.findGarbage(search)) await store.compactGarbage(range, { signal })
  expect(await directoryBytes(path)).toBeLessThan(1e5)
  expect([store.getNow(keys[0])?.length, store.getNow(keys[1])]).toEqual([2_000, undefined])
  await store.close()
})

it('shrinks a journal whose log was deleted, while writes go on', async () => {
  const path = await temporaryDirectory()
  const store = await diskStore(path)
  const group = new KeyLayout('/raft/a')
  const keys = [1, 2, 3, 4].map(index => group.logRecord(index))
  await store.batch(puts(keys, 500_000), { sync: true })
  await store.batch(deletions(keys.slice(0, 3)), { sync: true })
  await Promise.all([store.shrinkJournal(), store.batch(puts([group.hardState], 10), { sync: true })])
  expect(store.journalUsage.fileBytes).toBe(await directoryBytes(path, name => name.startsWith('journal-')))
  expect(store.journalUsage.fileBytes).toBeLessThan(1.2e6)
  await store.close()
  const again = await diskStore(path)
  expect([...keys, group.hardState].map(key => again.getNow(key)?.length)).toEqual([undefined, undefined, undefined, 500_000, 10])
  await again.close()
})
