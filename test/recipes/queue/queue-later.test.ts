import { afterEach, beforeEach, expect, it } from 'vitest'
import { leasesGivenUp } from '../../../src/access/kv-rights.js'
import { InvalidArgumentError } from '../../../src/errors.js'
import { decodeKvCommand } from '../../../src/kv/index.js'
import { World } from '../support/world.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

it('an item that is put back with a delay keeps its attempts and its place in its key', async () => {
  const queue = world.client().json<string>().queue('q')
  await world.run(queue.configure({ maxAttempts: 1 }))
  await world.run(queue.pushMany([{ value: 'first', key: 'k' }, { value: 'second', key: 'k' }, { value: 'other' }]))
  const calls: Array<{ value: string, attempts: number, at: number }> = []
  const stop = new AbortController()
  const consuming = queue.consume(async item => {
    calls.push({ value: item.value, attempts: item.attempts, at: world.clock.now() })
    if (item.value === 'first' && calls.length < 4) await item.release({ untried: true, delay: '30s' })
  }, { signal: stop.signal })
  await world.until(() => calls.length === 5)
  stop.abort()
  await world.run(consuming)
  expect(calls.map(({ value, attempts }) => `${value} ${attempts}`)).toEqual(['first 1', 'other 1', 'first 1', 'first 1', 'second 1'])
  expect([calls[2].at - calls[0].at, calls[3].at - calls[2].at].map(ms => Math.floor(ms / 10_000))).toEqual([3, 3])
  expect(await world.run(queue.counts())).toMatchObject({ ready: 0, delayed: 0, taken: 0, dead: 0 })
})

it('a delayed release by the token counts as an attempt unless it is untried', async () => {
  const queue = world.client().queue('q')
  await world.run(queue.pushMany([{ value: 'a' }, { value: 'b' }]))
  const [a, b] = await world.run(queue.pop({ limit: 2 }))
  await expect(queue.taken.release(a.token, [a.sequence], { delay: -1 })).rejects.toThrow(InvalidArgumentError)
  await world.run(queue.taken.release(a.token, [a.sequence], { delay: 5_000 }))
  await world.run(queue.taken.release(b.token, [b.sequence], { delay: 5_000, untried: true }))
  expect(await world.run(queue.pop())).toEqual([])
  expect((await world.run(queue.list('delayed'))).map(({ attempts }) => attempts)).toEqual([1, 0])
})

it.each([[0, true], [1, false]])('a release with the delay %d needs no role: %s', async (delay, needsNoRole) => {
  const client = world.client()
  await world.run(client.queue('q').push('a'))
  const [item] = await world.run(client.queue('q').pop())
  const sent: Uint8Array[] = []
  client.fate = (_what, command) => {
    sent.push(command.slice())
    return 'done'
  }
  await world.run(item.release({ delay }))
  const commands = sent.map(bytes => decodeKvCommand(bytes))
  expect(commands.map(command => leasesGivenUp(command) !== undefined)).toEqual([needsNoRole])
})

it('an item that no handler has seen gives its share of the rate back, and one that was released as untried does not', async () => {
  const queue = world.client().queue('q')
  await world.run(queue.setLimits({ rate: 1, period: '1h' }))
  await world.run(queue.push('a'))
  const stop = new AbortController()
  const aborted = queue.pop({ signal: stop.signal })
  stop.abort(new Error('given up'))
  await expect(world.run(aborted)).rejects.toThrow('given up')
  const [item] = await world.run(queue.pop())
  await world.run(item.release({ untried: true }))
  expect([item.attempts, await world.run(queue.pop())]).toEqual([1, []])
})

it.each([[{ retry: { maxDelay: 2_000 } }, 2_000], [{ backoff: 600_000 }, 600_000]])('an invalid item obeys %j', async (options, wait) => {
  const client = world.client()
  await world.run(client.queue('q').push('no JSON'))
  const failed: number[] = []
  const stop = new AbortController()
  const onError = (): void => { if (failed.push(world.clock.now()) === 2) stop.abort() }
  const consuming = client.json().queue('q').consume(() => {}, { ...options, onError, signal: stop.signal })
  await world.advance(wait + 1_000)
  await world.run(consuming)
  expect(Math.floor((failed[1] - failed[0]) / 1_000) * 1_000).toBe(wait)
})
