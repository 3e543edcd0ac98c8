import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ClosedError, InvalidArgumentError, NotAuthorizedError } from '../../../src/errors.js'
import { eventLogKeys } from '../../../src/recipes/event-log/event-log-rows.js'
import { prefixEnd } from '../../../src/base/bytes.js'
import { World } from '../support/world.js'
import type { LogEvent } from '../../../src/recipes/event-log/event-log-listening.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

const text = ({ value }: { value: Uint8Array }): string => Buffer.from(value).toString()
const kept = (name: string): number => {
  const { events } = eventLogKeys(name)
  return world.group.kv.rows({ from: events, to: prefixEnd(events) }).length
}

async function next (events: AsyncIterator<LogEvent>, count: number): Promise<string[]> {
  const out: string[] = []
  while (out.length < count) {
    const result = await world.run(events.next())
    if (result.done === true) break
    out.push(text(result.value as LogEvent))
  }
  return out
}

describe('event log', () => {
  it('refuses to read more than 64 MiB at once, unless the caller pages', async () => {
    const log = world.client().eventLog('l')
    const value = new Uint8Array(67_000)
    await world.run(Promise.all(Array.from({ length: 1_001 }, async () => await log.append(value))))
    await expect(world.run(log.read())).rejects.toThrow('read({ after, limit })')
    const first = await world.run(log.read({ after: undefined }))
    const rest = await world.run(log.read({ after: first.at(-1)?.index }))
    expect([first.length, rest.length]).toEqual([1_000, 1])
  })

  it('returns from an append at its signal, and goes on trimming', async () => {
    const client = world.client()
    const log = client.eventLog('l', { retain: 2 })
    for (let i = 0; i < 2; i++) await world.run(log.append(''))
    const [controller, scan, gate] = [new AbortController(), client.scan.bind(client), Promise.withResolvers<void>()]
    client.scan = async options => {
      controller.abort()
      await gate.promise
      return await scan(options)
    }
    const { index } = await world.run(log.append('', { signal: controller.signal }))
    expect([kept('l'), await world.run(world.client().eventLog('l').lastIndex())]).toEqual([3, index])
    gate.resolve()
    await world.run((async () => { while (kept('l') > 2) await log.count() })())
  })

  it('reads all events that are kept, if some are trimmed between two pages', async () => {
    const client = world.client()
    const log = world.client().eventLog('l')
    const appended = await world.run(Promise.all(Array.from({ length: 1_020 }, async () => await log.append(''))))
    const indexes = appended.map(({ index }) => index).sort((a, b) => a - b)
    const scan = client.scan.bind(client)
    let pages = 0
    client.scan = async options => {
      if (++pages === 2) await log.trim(indexes[1_010])
      return await scan(options)
    }
    expect((await world.run(client.eventLog('l').read())).map(({ index }) => index)).toEqual(indexes.slice(1_010))
  })

  it('gives a follower each event once, despite errors and compactions', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      world.close()
      world = new World(seed)
      const { random } = world
      const [writer, reader] = [world.client(), world.client()]
      const follower = reader.eventLog('l').follow()
      const seen: string[] = []
      const following = (async () => { for await (const event of follower) if (seen.push(text(event)) === 60) break })()
      reader.failing = type => type === 'changes' && random.next() < 0.3
      for (let i = 0; i < 60; i++) {
        await world.run(writer.eventLog('l').append(`${i}`))
        if (random.next() < 0.3) await world.advance(random.next() * 3_000)
        if (random.next() < 0.1) await world.run(writer.compact(world.group.kv.revision))
      }
      await world.run(following)
      expect(seen, `seed ${seed}`).toEqual(Array.from({ length: 60 }, (_, i) => `${i}`))
    }
  })

  it('continues a follower after the group was unreachable', async () => {
    const [writer, reader] = [world.client(), world.client()]
    await world.run(writer.eventLog('l').append('a'))
    reader.failing = () => world.random.next() < 0.5
    const follower = reader.eventLog('l').follow()
    expect(await next(follower, 1)).toEqual(['a'])
    const coming = next(follower, 1)
    await world.run(writer.eventLog('l').append('b'))
    expect(await coming).toEqual(['b'])
    const ended = follower.next()
    reader.close()
    await expect(world.run(ended)).rejects.toBeInstanceOf(ClosedError)
  })

  it('keeps the newest `retain` events, and not many more, with several appenders', async () => {
    for (const retain of [1, 7, 20, 50]) {
      const logs = Array.from({ length: 4 }, () => world.client().eventLog(`l${retain}`, { retain }))
      const step = Math.max(1, Math.floor(retain / 10))
      for (let i = 0; i < 40; i++) {
        await world.run(Promise.all(logs.map(async log => await log.append('x'))))
        expect(kept(`l${retain}`)).toBeGreaterThanOrEqual(Math.min((i + 1) * 4, retain))
        expect(kept(`l${retain}`)).toBeLessThanOrEqual(retain + 2 * step + 4)
      }
      const { checkpoint } = eventLogKeys(`l${retain}`)
      expect(world.group.kv.rows({ from: checkpoint(0), to: checkpoint(1e9) }).length).toBeLessThanOrEqual(retain / step + 3)
    }
  })

  it('trims with a later append if an earlier trim has failed', async () => {
    const client = world.client()
    const log = client.eventLog('l', { retain: 10 })
    let txns = 0
    // The first transaction of an append is the event itself.
    client.fate = what => what === 'txn' && txns++ % 2 === 1 ? 'lost' : 'done'
    for (let i = 0; i < 30; i++) await world.run(log.append('x'))
    expect(kept('l')).toBe(30)
    client.fate = () => 'done'
    for (let i = 0; i < 12; i++) await world.run(log.append('x'))
    expect(kept('l')).toBeLessThanOrEqual(12)
    expect(kept('l')).toBeGreaterThanOrEqual(10)
  })

  it('appends an event even if the appender has no right to trim', async () => {
    const client = world.client()
    client.scan = async () => { throw new NotAuthorizedError('no') }
    const { index } = await world.run(client.eventLog('l', { retain: 1 }).append('x'))
    expect(index).toBeGreaterThan(0)
    expect(kept('l')).toBe(1)
  })

  it('keeps later events after a trim beyond the end', async () => {
    const log = world.client().eventLog('l')
    await world.run(log.append('old'))
    await world.run(log.trim(Number.MAX_SAFE_INTEGER))
    await world.run(log.append('new'))
    expect((await world.run(log.read())).map(text)).toEqual(['new'])
  })

  it('trims more events than one command can delete', async () => {
    const log = world.client().eventLog('l')
    const client = world.client()
    const { events } = eventLogKeys('l')
    for (let i = 0; i < 25; i++) await world.run(client.txn({ then: Array.from({ length: 100 }, () => ({ type: 'append', prefix: events, value: '' })) }))
    await world.run(log.trim(Number.MAX_SAFE_INTEGER))
    expect(kept('l')).toBe(0)
  })

  it('reports no gap to a reader that had all events before a trim beyond the end', async () => {
    const [client, log] = [world.client(), world.client().eventLog('l')]
    const { index } = await world.run(log.append('a'))
    for (const value of ['x', 'y']) await world.run(client.set('unrelated', value))
    await world.run(log.trim(Number.MAX_SAFE_INTEGER))
    expect(await world.run(log.read({ after: index }))).toEqual([])
    expect(await world.run(log.lastIndex())).toBe(index)
  })

  it('refuses invalid names and options', async () => {
    const client = world.client()
    expect(() => client.eventLog('')).toThrow(InvalidArgumentError)
    expect(() => client.eventLog('l', { retain: 0 })).toThrow(InvalidArgumentError)
    const log = client.eventLog('l')
    await expect(log.read({ limit: 0 })).rejects.toBeInstanceOf(InvalidArgumentError)
    await expect(world.run(log.read({ after: -1 }))).rejects.toBeInstanceOf(InvalidArgumentError)
    await expect(log.append(7 as never)).rejects.toBeInstanceOf(InvalidArgumentError)
    await expect(log.append('x', { retain: 5 } as never)).rejects.toThrow(/Unknown option "retain"/)
    await expect(log.emit('x', { topic: 5 } as never)).rejects.toThrow(/Unknown option "topic"/)
    await expect(log.trim(-1)).rejects.toBeInstanceOf(InvalidArgumentError)
  })
})

it.for([0, 50])('keeps to its retention after a burst of appends, with delays of up to %i ms', async slowness => {
  const client = world.client()
  world.slowness = slowness
  await world.run(Promise.all(Array.from({ length: 200 }, async () => await client.eventLog('burst', { retain: 20 }).append('e'))))
  expect(kept('burst')).toBeGreaterThanOrEqual(20)
  expect(kept('burst')).toBeLessThanOrEqual(24)
})

it('ends no page within the events that an old merge has given one index', async () => {
  const [client, values] = [world.client(), Array.from({ length: 1_100 }, (_, i) => String(i))]
  const appends = values.map(value => ({ type: 'append', prefix: eventLogKeys('merged').events, value }) as const)
  for (const then of [appends.slice(0, 600), appends.slice(600)]) await world.run(client.txn({ then }))
  const log = client.eventLog('merged')
  expect((await world.run(log.read())).map(text)).toEqual(values)
  expect((await world.run(log.read({ limit: 7 }))).map(text)).toEqual(values.slice(0, 600))
})
