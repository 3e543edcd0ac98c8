import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { importState } from '../../../src/recovery/merge/importer.js'
import { progressKey } from '../../../src/recipes/cron/rows.js'
import { job, led } from '../../recipes/cron/support.js'
import type { Led } from '../../recipes/cron/support.js'

let stays: Led
let gives: Led
beforeEach(() => { [stays, gives] = [led(), led()] })
afterEach(() => { for (const { world } of [stays, gives]) world.close() })

const add = async ({ world, leader }: Led, ...changes: Parameters<typeof job>): Promise<void> => {
  await world.run(leader.cron.add(job(...changes)))
  await world.start('j')
}

/** Subscribes a worker in the group that stays, and returns the ticks that it gets within this time. */
async function ticksWithin (ms: number): Promise<number[]> {
  const { world } = stays
  await world.run(world.work(world.client(), 'j'))
  await world.advance(ms)
  return world.ticks()
}

describe.each([1, 100])('a cron job that is imported in pages of %i rows', limit => {
  async function merge (): Promise<void> {
    const { world: { group, clock } } = stays
    await stays.world.advance(Math.max(0, gives.world.clock.wall() - clock.wall()))
    await importState({
      commandSet: COMMAND_SET,
      source: 'ab'.repeat(32),
      read: async after => {
        const rows = gives.world.group.kv.rows().filter(({ key }) => after === undefined || Buffer.compare(key, after) > 0)
        return { rows: rows.slice(0, limit), more: rows.length > limit }
      },
      own: async key => group.kv.row(key),
      propose: async commands => commands.map(command => group.apply(command))
    }, ({ other }) => other)
  }

  it('goes on with its schedule, and can be declared again', async () => {
    await add(gives)
    const start = await gives.world.start('j')
    await merge()
    expect(await ticksWithin(25_000)).toEqual([start + 10_000, start + 20_000])
    expect(await stays.world.run(stays.leader.cron.add(job(), { ifExists: 'replace' }))).toMatchObject({ name: 'j' })
  })

  it.each([false, true])('does not repeat a single time that has had its run (it replaces a job: %s)', async replaces => {
    if (replaces) await add(stays, { schedule: '0 0 1 1 *' })
    await add(gives, { schedule: { at: gives.world.clock.wall() + 5_000 }, missed: 'once', history: 0 })
    await gives.world.run(gives.world.work(gives.leader, 'j'))
    await gives.world.advance(10_000)
    await gives.world.run(gives.leader.deleteRange({ prefix: '\0cron/run/' }))
    await merge()
    expect([gives.world.calls.length, await ticksWithin(10_000)]).toEqual([1, []])
    expect(await stays.world.run(stays.leader.cron.list())).toHaveLength(1)
  })

  it.each([['at-least-once', 'done'], ['at-most-once', 'lost']] as const)('has an interrupted %s run end as %s', async (delivery, state) => {
    await add(gives, { schedule: { at: gives.world.clock.wall() + 5_000 }, delivery })
    await gives.world.run(gives.world.work(gives.leader, 'j', async () => await new Promise(() => {})))
    await gives.world.until(() => gives.world.calls.length > 0)
    // A worker of this group has the same lease id as the one that was running.
    const [{ lease }] = gives.world.group.kv.rows().filter(row => row.lease !== 0)
    while (stays.world.group.kv.revision < lease - 1) await stays.world.run(stays.leader.set('k', ''))
    await stays.world.run(stays.world.work(stays.world.client(), 'j'))
    expect([...stays.world.group.kv.leases().keys()]).toEqual([lease])
    await merge()
    await stays.world.advance(5_000)
    expect(await stays.world.run(stays.leader.cron.history('j'))).toMatchObject([{ state }])
    expect(stays.world.calls).toHaveLength(state === 'done' ? 1 : 0)
  })

  it('keeps the progress of the group that stays, if both have the schedule', async () => {
    await add(stays, { data: 'own' })
    await gives.world.advance(3_000)
    await add(gives, { data: 'other' })
    const start = await stays.world.start('j')
    await merge()
    expect(await ticksWithin(15_000)).toEqual([start + 10_000])
  })
})

it('add revives a job that a merge of an older version has left without its progress', async () => {
  await add(stays)
  await stays.world.run(stays.leader.delete(progressKey('j')))
  await stays.world.run(stays.leader.cron.add(job(), { ifExists: 'keep' }))
  expect(await ticksWithin(15_000)).not.toEqual([])
})
