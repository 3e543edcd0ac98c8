/** The laws of plain keys, with their ttls, leases and sessions. */
import * as fc from 'fast-check'
import { DAY, HOUR } from '../support/mesh/clock.js'
import { Ledger, text } from './keys/ledger.js'
import { checkAll, readSteps } from './keys/reads.js'
import { callOf, key, program, write, writeSteps } from './keys/writes.js'
import { runLaws } from './support/run-laws.js'
import { often, step } from './support/steps.js'
import type { World } from './support/world.js'

/** By how many ms a change of leader, and a start of the whole group, can delay the end of a ttl. */
const LOST_MS = { leader: 100, start: 500 }
const downMs = fc.constantFrom(0, 1_000, 70_000, 2 * HOUR)
const leaseTtl = fc.constantFrom(500, 2_000)

async function attach (ledger: Ledger, world: World, key: string, lease: number): Promise<void> {
  const value = ledger.newValue()
  await ledger.write({ txn: { then: [{ type: 'set', key, value, lease }] }, call: async () => await world.handle().set(key, value, { lease }) })
}

async function afterStart (ledger: Ledger, world: World): Promise<void> {
  ledger.mirror = undefined
  ledger.starts += world.members.length
  ledger.delayEnds(LOST_MS.start)
  await checkAll(ledger, world)
}

async function backUp (ledger: Ledger, world: World): Promise<NonNullable<Ledger['backup']>> {
  return ledger.backup = { chunks: await world.backup(), keys: new Map(ledger.keys), leases: [...ledger.leases] }
}

/** A start costs as much CPU time as thirty other steps. */
const mayStart = ({ starts }: Readonly<Ledger>): boolean => starts < 3

const leaseSteps = [
  step('grant', fc.constant(null), async (ledger: Ledger, world) => {
    ledger.leases.push((await world.handle().leases.grant({ ttl: DAY })).id)
  }, ({ leases }) => leases.length < 2),
  step('look at the leases', fc.record({ program, revokes: fc.boolean() }), async (ledger: Ledger, world, drawn) => {
    const { leases } = world.handle(drawn.program)
    const [id] = ledger.leases
    await leases.keepAlive(id)
    await ledger.read('whole', 'timeToLive', async () => (await leases.timeToLive(id)).keys.map(text).sort(),
      () => [...ledger.keys].filter(([, { lease }]) => lease === id).map(([key]) => key).sort())
    const listed = (await leases.list()).map(({ id }) => id)
    world.check('nothing vanishes', ledger.leases.every(one => listed.includes(one)), `The list of leases lacks one of ${ledger.leases.join()}`)
    if (!drawn.revokes) return
    await leases.revoke(id)
    ledger.endLease(id)
  }, ({ leases }) => leases.length > 0),
  step('hold a lease', fc.record({ key, ttl: leaseTtl, isRenewed: fc.boolean() }), async (ledger: Ledger, world, { key, ttl, isRenewed }) => {
    const kv = world.handle()
    await ledger.settle()
    const held = isRenewed ? await kv.lease({ ttl }) : undefined
    const { id } = held ?? await kv.leases.grant({ ttl })
    const endsAt = Date.now() + ttl
    await attach(ledger, world, key, id)
    await world.sleep(isRenewed ? 2 * ttl : Math.max(0, endsAt - 100 - Date.now()))
    const isThere = async (): Promise<boolean> => await kv.get(key) !== undefined
    world.check('time', await isThere() || (!isRenewed && Date.now() >= endsAt), `${key} has ended before its lease`)
    await held?.revoke()
    world.check('time', await world.clock.until(async () => !await isThere(), isRenewed ? 0 : 10_000), `${key} outlives its lease`)
    ledger.endLease(id)
  }),
  step('use a session', fc.record({ key, ttl: leaseTtl, writes: fc.array(write, { maxLength: 4 }) }), async (ledger: Ledger, world, drawn) => {
    const session = await world.handle().session({ ttl: drawn.ttl })
    await attach(ledger, world, drawn.key, session.id)
    for (const one of drawn.writes) await ledger.write(callOf(ledger, session, one))
    await session.close()
    ledger.endLease(session.id)
  })
]

const timeSteps = [
  ...often(3, step('wait until a key ends', fc.option(key, { nil: undefined, freq: 2 }), async (ledger: Ledger, world, key) => {
    await world.sleep(Math.max(0, ledger.timeLeft(key)))
  }, (ledger, key) => ledger.timeLeft(key) < 3_000)),
  // The next calls meet the group while it catches up with everything that has become due.
  ...often(3, step('pause all machines', fc.record({ ms: fc.constantFrom(400, 2_500), reads: fc.boolean() }), async (ledger: Ledger, world, drawn) => {
    await world.skip(drawn.ms, drawn.ms)
    if (drawn.reads) await checkAll(ledger, world)
  })),
  step('change the leader', fc.constant(null), async (ledger: Ledger, world) => {
    await world.changeLeader()
    ledger.delayEnds(LOST_MS.leader)
  }),
  step('restart', downMs, async (ledger: Ledger, world, ms) => {
    await world.restart(ms)
    await afterStart(ledger, world)
  }, mayStart),
  step('back up', fc.constant(null), backUp),
  step('restore', downMs, async (ledger: Ledger, world, ms) => {
    const { chunks, keys, leases } = ledger.backup ?? await backUp(ledger, world)
    await world.restore(chunks, ms)
    Object.assign(ledger, { keys, leases, backup: undefined })
    await afterStart(ledger, world)
  }, mayStart)
]

await runLaws({
  seeds: 3,
  setting: fc.record({ members: fc.constantFrom(1, 1, 3) }),
  layout: ({ members }) => ({ members, programs: 2 }),
  begin: world => new Ledger(world),
  steps: [...writeSteps, ...readSteps, ...leaseSteps, ...timeSteps],
  maxSteps: 60,
  end: checkAll,
  limitMs: 10 * DAY
})
