import { expect, it } from 'vitest'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { encodeKvCommand, KvMachine } from '../../../src/kv/index.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { settle } from '../../node/support/manual-clock.js'
import { bytes } from '../../storage/support.js'
import { entry, ManualTimers } from '../../machine/support.js'
import type { Share } from '../../../src/scheduling/scheduler.js'

it.each([{ rows: 2, share: 'upkeep' }, { rows: 10, share: 'applying' }])('a write of $rows rows, of 10 that make it due, is $share', async ({ rows, share }) => {
  const turns = new Set<string>()
  const busy = (name: string): Share => ({ ...UNLIMITED_SHARE, isOver: true, turn: async () => { turns.add(name) } })
  const clock = new ManualTimers()
  const scheduler = { serving: () => busy('serving'), applying: () => busy('applying'), upkeep: () => busy('upkeep') }
  const machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', clock, scheduler, flushRows: 10 })
  await machine.open()
  turns.clear()
  await machine.apply(Array.from({ length: rows }, (_, i) => entry(i + 1, encodeKvCommand({ type: 'put', key: bytes(`k${i}`), value: bytes('v') }))))
  for (const { fire } of clock.pending.splice(0)) fire()
  await settle()
  expect([[...turns], machine.durableIndex]).toEqual([[share], rows])
  await machine.close()
})
