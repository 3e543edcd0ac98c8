import { expect, it } from 'vitest'
import { ClosedError, EncryptionKeyError, StoreCorruptError } from '../../../src/errors.js'
import { encodeRecord } from '../../../src/formation/codec.js'
import { FormationRecordStore } from '../../../src/member/membership/formation-record.js'
import { openGroupStorage } from '../../../src/storage/group/group-storage.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { NEW, OLD, populate, ring } from '../../storage/at-rest-support.js'
import { NAMESPACE } from '../../storage/support.js'
import type { GroupStorage } from '../../../src/storage/index.js'

const incarnation = '0123456789abcdef'
const BLANK = encodeRecord({ incarnation, floor: 0 })
const PROMISE = encodeRecord({ incarnation, floor: 1, promise: { attempt: 1, policy: 'auto', founders: [`A.${incarnation}`] } })
const IDENTITY = { clusterId: new Uint8Array(32).fill(1), incarnation }

interface Waiting {
  readonly records: FormationRecordStore
  readonly storage: GroupStorage
  /** Opens the same disk with another key. */
  readonly reopen: () => Promise<GroupStorage>
}

async function waitWith (record: Uint8Array): Promise<Waiting> {
  const store = new MemoryOrderedStore()
  const storage = await openGroupStorage(store, NAMESPACE, { keys: ring(OLD) })
  const records = new FormationRecordStore(store)
  await records.load(storage)
  await records.save(storage, record)
  return { records, storage, reopen: async () => await openGroupStorage(store, NAMESPACE, { keys: ring(NEW) }) }
}

it('deletes an incarnation that no peer knows, and stores nothing afterwards', async () => {
  const { records, storage, reopen } = await waitWith(BLANK)
  await expect(records.disclosedBy(Promise.reject(new EncryptionKeyError('refused')))).rejects.toThrow('refused')
  await records.releaseKey(storage, false)
  await expect(records.save(storage, BLANK)).rejects.toThrow(ClosedError)
  expect(await records.load(await reopen())).toBeUndefined()
})

it.each(['an exchange', 'an earlier run'])('keeps an incarnation that a peer may know from %s, for any key', async source => {
  const { records, storage, reopen } = await waitWith(BLANK)
  await (source === 'an exchange' ? records.disclosedBy(Promise.resolve()) : records.load(storage))
  await records.releaseKey(storage, false)
  expect([...await records.load(await reopen()) ?? []]).toEqual([...BLANK])
})

it.each([false, true])('keeps a promise, and says how to give it up (chosen group: %s)', async isChosen => {
  const { records, storage, reopen } = await waitWith(PROMISE)
  if (isChosen) await storage.create(IDENTITY)
  await records.releaseKey(storage, isChosen)
  await expect(reopen()).rejects.toThrow(/is encrypted with key.*call dropData/)
  expect([...await records.load(storage) ?? []]).toEqual([...PROMISE])
})

it('keeps a record that it cannot read', async () => {
  const { records, storage, reopen } = await waitWith(Uint8Array.of(255, 255))
  await expect(records.releaseKey(storage, false)).rejects.toThrow(StoreCorruptError)
  await expect(reopen()).rejects.toThrow(EncryptionKeyError)
})

it('keeps an identity that members may know', async () => {
  const { records, storage, reopen } = await waitWith(BLANK)
  await storage.create(IDENTITY)
  await records.releaseKey(storage, false)
  await expect(reopen()).rejects.toThrow(EncryptionKeyError)
})

it('never advises to drop data, also if that is set aside', async () => {
  const store = new MemoryOrderedStore()
  const refusal = async (): Promise<unknown> => await openGroupStorage(store, NAMESPACE, { keys: ring(NEW) }).catch(String)
  await populate(store, ring(OLD))
  expect(await refusal()).toMatch(/^EncryptionKeyError(?!.*dropData)/)
  const storage = await openGroupStorage(store, NAMESPACE, { keys: ring(OLD) })
  await storage.setAside({ reason: 'removed', at: 0, rejoin: IDENTITY.clusterId })
  await (await openGroupStorage(store, NAMESPACE, { keys: ring(OLD) })).close()
  expect(await refusal()).toMatch(/^EncryptionKeyError(?!.*dropData)/)
})
