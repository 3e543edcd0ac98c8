import { expect, it } from 'vitest'
import { MemoryOrderedStore, plainVault } from '../../../src/storage/index.js'
import { NAMESPACE } from '../support.js'
import { contents, NEVER, sorted, TINY, write } from './support.js'

it('a change of the key keeps the rows of a namespace that this process has created', async () => {
  const store = new MemoryOrderedStore({ segmentSizes: TINY })
  const rows = await store.segments.open({ store, namespace: NAMESPACE, slot: 0, vault: plainVault })
  // A new machine has no record, so it writes without a load.
  const runs = rows.of(1)
  const written = new Map(Array.from({ length: 200 }, (_, i) => [`k${i}`, `value ${i}`]))
  await write(runs, written)
  const damaged = await rows.renewKeys({ since: plainVault.epoch, signal: NEVER })
  expect([damaged, await contents(runs)]).toEqual([0, sorted(written)])
})
