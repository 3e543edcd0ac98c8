import * as fc from 'fast-check'
import { often, step } from '../support/steps.js'
import { Data, nth, pick } from './ledger.js'
import { revisionOf } from './reading.js'
import type { Ledger } from './ledger.js'

const downMs = fc.integer({ min: 1_000, max: 5_000 })

export const FAULTS = [
  step('sleep', fc.nat(3_000), async (_ledger: Ledger, world, ms) => { await world.sleep(ms) }),
  step('change the leader', fc.constant(undefined), async (ledger: Ledger, world) => {
    ledger.faults++
    await world.changeLeader()
  }),
  step('compact', fc.nat(20), async ({ data, signal }: Ledger, world, back) => {
    const revision = await revisionOf(world) - back
    if (revision <= data.compacted) return
    await world.members[0].compact(revision, { signal, forward: true })
    data.compacted = revision
  }),
  step('restart', downMs, async (ledger: Ledger, world, ms) => {
    await ledger.closeReaders()
    await world.restart(ms)
  }),
  ...often(2, step('back up', fc.constant(undefined), async ({ backups, data }: Ledger, world) => {
    backups.push({ bytes: await world.backup(), data: structuredClone(data) })
  })),
  ...often(3, step('restore', fc.record({ nth, downMs }), async (ledger: Ledger, world, drawn) => {
    const { bytes, data } = pick(ledger.backups, drawn.nth) as Ledger['backups'][number]
    await ledger.closeReaders()
    await world.restore(bytes, drawn.downMs)
    ledger.data = structuredClone(data)
    ledger.data.compacted = await revisionOf(world)
  }, ({ backups }) => backups.length > 0)),
  step('found anew', downMs, async (ledger: Ledger, world, ms) => {
    await ledger.closeReaders()
    await world.foundAnew(ms)
    ledger.data = new Data(ledger.foundings++)
  }, ({ foundings, saved }) => foundings === 1 && Object.values(saved).every(writes => writes.length > 0))
]
