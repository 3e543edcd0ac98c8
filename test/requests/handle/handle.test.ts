import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ConflictError, InvalidArgumentError, InvalidValueError } from '../../../src/errors.js'
import { KvHandle } from '../../../src/requests/handle/handle.js'
import { World } from '../../recipes/support/world.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { SimClient } from '../../recipes/support/client.js'
import type { HandleContext } from '../../../src/requests/handle/handle-context.js'

/** A handle that fails the test if it sends a request. */
class Untouched extends KvHandle {
  readonly namespace = '/raft/t'
  protected readonly context: HandleContext = { clock: new ManualClock(), requestMs: 10_000, random: () => 0.5, newId: () => '0'.repeat(16), log: silentLog, signal: new AbortController().signal }
  protected readonly pollMs = 1_000

  async propose (): Promise<never> { throw new Error('proposed') }
  async ask (): Promise<never> { throw new Error('asked') }
  async barrier (): Promise<never> { throw new Error('asked') }
  async latestRevision (): Promise<never> { throw new Error('asked') }
}

describe('a misspelled option', () => {
  const kv = new Untouched()
  const wrong = { singal: undefined } as never

  it.each<[string, () => Promise<unknown>]>([
    ['set', async () => await kv.set('k', 'v', wrong)],
    ['delete', async () => await kv.delete('k', wrong)],
    ['deleteRange', async () => await kv.deleteRange(Object.assign({ prefix: 'k' }, wrong))],
    ['batch', async () => await kv.batch([{ type: 'delete', key: 'k' }], wrong)],
    ['txn', async () => await kv.txn({}, wrong)],
    ['compact', async () => await kv.compact(1, wrong)],
    ['get', async () => await kv.get('k', wrong)],
    ['getText', async () => await kv.getText('k', wrong)],
    ['read', async () => await kv.read('k', wrong)],
    ['keys', async () => await kv.keys(wrong)],
    ['scan', async () => await kv.scan(wrong)],
    ['rows', async () => await kv.rows(wrong).next()],
    ['watch', async () => await kv.watch(wrong)],
    ['mirror', async () => await kv.mirror(wrong)],
    ['lease', async () => await kv.lease(wrong)],
    ['grant', async () => await kv.leases.grant(wrong)],
    ['keepAlive', async () => await kv.leases.keepAlive(1, wrong)],
    ['revoke', async () => { await kv.leases.revoke(1, wrong) }],
    ['timeToLive', async () => await kv.leases.timeToLive(1, wrong)],
    ['list', async () => await kv.leases.list(wrong)],
    ['publish', async () => await kv.publish('t', 'x', wrong)],
    ['subscribe', async () => await kv.subscribe('t', wrong)]
  ])('of %s is refused before a request is sent', async (_, call) => {
    const refusal = await call().catch((error: unknown) => error)
    expect(refusal).toBeInstanceOf(InvalidArgumentError)
    expect((refusal as Error).message).toContain('Unknown option "singal"')
  })
})

describe('the signal of a call', () => {
  const kv = new Untouched()

  it('must be an AbortSignal', async () => {
    await expect(kv.get('k', { signal: new AbortController() as never })).rejects.toThrow('signal in the options of a read must be an AbortSignal, got an AbortController')
  })

  it('can be the same for many calls, without a warning about a leak', async () => {
    const { signal } = new AbortController()
    await expect(kv.get('k', { signal })).rejects.toThrow('asked')
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    for (let i = 0; i < 20; i++) signal.addEventListener('abort', () => {})
    expect(warn).not.toHaveBeenCalled()
    warn.mockRestore()
  })
})

describe('the buffers of a write', () => {
  const key = Buffer.alloc(1)
  const value = Buffer.alloc(1)

  it.each<[string, (kv: SimClient) => Promise<unknown>]>([
    ['set', async kv => await kv.set(key, value)],
    ['set with a version', async kv => await kv.set(key, value, { version: 0 })],
    ['batch', async kv => await kv.batch([{ type: 'set', key, value }])],
    ['txn', async kv => await kv.txn({ compare: [{ key, exists: false }], then: [{ type: 'set', key, value }] })]
  ])('can be used again right after the call of %s', async (_, write) => {
    const world = new World()
    const kv = world.client()
    key.fill('k')
    value.fill('v')
    const writing = write(kv)
    key.fill('x')
    value.fill('x')
    await world.run(writing)
    expect(await world.run(kv.getText('k'))).toBe('v')
    world.close()
  })
})

describe('text and JSON', () => {
  let world: World
  let kv: SimClient
  beforeEach(() => {
    world = new World()
    kv = world.client()
  })
  afterEach(() => { world.close() })

  it('are returned as they were written', async () => {
    await world.run(kv.set('text', 'Grüße'))
    expect(await world.run(kv.getText('text'))).toBe('Grüße')
    const settings = { name: 'ada', limits: [1, 2.5], since: null }
    await world.run(kv.json().set('settings', settings))
    expect(await world.run(kv.json<typeof settings>().get('settings'))).toEqual(settings)
    expect(await world.run(kv.getText('settings'))).toBe(JSON.stringify(settings))
  })

  it('distinguish a missing key from null and from empty text', async () => {
    await world.run(kv.json().set('null', null))
    await world.run(kv.set('empty', ''))
    expect(await world.run(kv.json().get('null'))).toBeNull()
    expect(await world.run(kv.getText('empty'))).toBe('')
    expect(await world.run(kv.json().get('missing'))).toBeUndefined()
    expect(await world.run(kv.getText('missing'))).toBeUndefined()
  })

  it('accept the options of set', async () => {
    await world.run(kv.json().set('k', 1, { version: 0 }))
    await expect(world.run(kv.json().set('k', 2, { version: 0 }))).rejects.toThrow(ConflictError)
    expect(await world.run(kv.json().get('k'))).toBe(1)
  })

  it('name the key in the error if its value is not JSON', async () => {
    await world.run(kv.set('k', 'hello'))
    await expect(world.run(kv.json().get('k'))).rejects.toThrow(/^The value of "k" is not JSON/)
  })

  const cycle: { self?: unknown } = {}
  cycle.self = cycle
  it.each<[string, unknown]>([['undefined', undefined], ['a function', () => {}], ['a bigint', 1n], ['a cycle', cycle]])('refuse %s', async (_, value) => {
    await expect(kv.json().set('k', value)).rejects.toThrow(InvalidValueError)
    expect(kv.sent.size).toBe(0)
  })
})
