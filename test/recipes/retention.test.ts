import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { prefixEnd } from '../../src/base/bytes.js'
import { CompactedError } from '../../src/errors.js'
import { configKeys } from '../../src/recipes/config/config-rows.js'
import { eventLogKeys } from '../../src/recipes/event-log/event-log-rows.js'
import { World } from './support/world.js'
import type { SimClient } from './support/client.js'

let world: World
let client: SimClient
let warnings: string[]
/** Each test has its own, because a warning is given once. */
let name: string
beforeEach(({ task }) => {
  world = new World()
  world.slowness = 0
  client = world.client()
  name = task.id
  warnings = []
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(text => { warnings.push(String(text)) })
  return () => { spy.mockRestore() }
})
afterEach(() => { world.close() })

const rowsUnder = (from: Uint8Array): number => world.group.kv.rows({ from, to: prefixEnd(from) }).length

describe('the history of a configuration', () => {
  /** Writes versions with a handle that has this option, and returns the number that are kept. */
  async function write (times: number, history?: number): Promise<number> {
    const config = client.config(name, { history })
    let version = (await world.run(config.get('k')))?.version
    for (let i = 0; i < times; i++) {
      ({ version } = await world.run(version === undefined ? config.create('k', 'v') : config.update('k', 'v', { expectedVersion: version })))
    }
    return rowsUnder(configKeys(name).history('k'))
  }

  it('is kept by a handle without the option', async () => {
    await write(150, 160)
    expect([await write(1), await write(20)]).toEqual([151, 160])
    await expect(world.run(client.config(name).getVersion('k', 1))).rejects.toThrow('only the last 160 are kept')
    expect(warnings).toEqual([])
  })

  it('is whole if no number is stored, and has at least 100 versions for a handle without the option', async () => {
    expect([await write(110), await write(1, 5), await write(110)]).toEqual([110, 5, 100])
    expect(warnings).toEqual([expect.stringContaining('had a larger history, and this handle has lowered it to 5')])
  })

  it('is stored without a warning for the data of an older version, as soon as the quota has room', async () => {
    await write(5, 3)
    const { retention } = configKeys(name)
    await world.run(client.delete(retention))
    for (const keys of [4, 5]) {
      world.group.kv.apply({ type: 'quota-set', limits: { keys } })
      world.group.kv.apply({ type: 'quota-count', limit: 100 })
      expect([await write(1, 3), await world.run(client.getText(retention))]).toEqual([3, keys === 4 ? undefined : '3'])
    }
    expect(warnings).toEqual([])
  })

  it('is lowered with a warning, and not by a write that is refused', async () => {
    await write(120, 200)
    await expect(world.run(client.config(name, { history: 3 }).create('k', 'v'))).rejects.toThrow('already exists')
    expect([await write(1), warnings]).toEqual([121, []])
    expect([await write(1, 110), await write(1)]).toEqual([110, 110])
    expect(warnings).toEqual([expect.stringContaining('had history: 200, and this handle has lowered it to 110')])
  })

  it('is whole after Infinity has removed its number', async () => {
    await write(101, 100)
    expect([await write(1, Infinity), await write(1), warnings]).toEqual([101, 102, []])
  })
})

describe('the retention of an event log', () => {
  /** Appends with a handle that has this option, and returns the number of events that are kept. */
  async function append (times: number, retain?: number): Promise<number> {
    for (let i = 0; i < times; i++) await world.run(client.eventLog(name, { retain }).append('e'))
    return rowsUnder(eventLogKeys(name).events)
  }

  /** Adds events as a merge does, without checkpoints. */
  async function add (times: number): Promise<void> {
    const { events: prefix, count: key } = eventLogKeys(name)
    const then = Array.from({ length: times }, () => [{ type: 'append' as const, prefix, value: 'e' }, { type: 'set' as const, key, value: '' }]).flat()
    for (let at = 0; at < then.length; at += 2_000) await world.run(client.txn({ then: then.slice(at, at + 2_000) }))
  }

  /** Adds thousands of events. The last of each thousand is appended with this option. */
  async function grow (thousands: number, retain?: number): Promise<number> {
    for (let i = 1; ; i++) {
      await add(999)
      const kept = await append(1, retain)
      if (i === thousands) return kept
    }
  }

  it('is kept by a handle without the option', async () => {
    await grow(14, 20_000)
    expect([await grow(2), await grow(8)]).toEqual([16_000, 20_000])
    expect(warnings).toEqual([])
  })

  it.each([undefined, '0'])('keeps all events if no number is stored: %s', async stored => {
    if (stored !== undefined) await world.run(client.set(eventLogKeys(name).retention, stored))
    expect([await grow(13), warnings]).toEqual([13_000, []])
    expect(await grow(1, 2_000)).toBe(2_000)
    await expect(world.run(client.eventLog(name).read({ after: 0 }))).rejects.toThrow(CompactedError)
  })

  it('is removed by Infinity', async () => {
    await append(5, 10)
    await append(1, Infinity)
    // A process of 0.7.0 takes this for a number of events, and 0 for its default.
    expect(Number(await world.run(client.getText(eventLogKeys(name).retention)))).toBeGreaterThan(1e12)
    await add(994)
    expect([await grow(12), warnings]).toEqual([13_000, []])
  })

  it('is lowered with a warning, and never below the default for others', async () => {
    await append(1, 50)
    expect([await append(29, 10), await append(30)]).toEqual([10, 40])
    expect(warnings).toEqual([expect.stringContaining('had retain: 50, and this handle has lowered it to 10')])
  })

  it('is lowered from the default with a warning', async () => {
    await append(50)
    await append(1, 10)
    expect(warnings).toEqual([expect.stringContaining('had a larger retain')])
  })

  it('is stored without a warning by many first appends at once', async () => {
    await world.run(Promise.all(Array.from({ length: 50 }, async () => await client.eventLog(name, { retain: 5 }).append('e'))))
    expect([await world.run(client.getText(eventLogKeys(name).retention)), warnings]).toEqual(['5', []])
  })

  it('is stored without a warning for the data of an older version', async () => {
    await append(55, 20)
    await world.run(client.delete(eventLogKeys(name).retention))
    await append(1, 20)
    expect([await world.run(client.getText(eventLogKeys(name).retention)), warnings]).toEqual(['20', []])
  })
})
