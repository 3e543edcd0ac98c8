import { expect, it, vi } from 'vitest'
import { NO_NODE_FACTS, safetyOf } from '../../src/base/group-safety.js'
import { MachineCalls, STOP_WAIT_MS } from '../../src/machine/machine-calls.js'
import { HangWatch } from '../../src/member/hang-watch.js'
import { ManualClock } from '../node/support/manual-clock.js'
import type { Log } from '../../src/base/log.js'
import type { StateMachine } from '../../src/machine/types.js'
import type { RaftStatus, SnapshotMeta } from '../../src/raft/types.js'

const commands = [7, 8].map(index => ({ index, term: 1, time: 0, data: new Uint8Array() }))

/** Each method of the machine takes `ownMs`. Another voter has the first command at once, and the second after `otherMs`. */
function watched (ownMs: number, otherMs: number) {
  const clock = new ManualClock()
  const start = clock.now()
  const work = async (): Promise<Uint8Array> => await new Promise(resolve => clock.setTimer(ownMs, () => { resolve(new Uint8Array()) }))
  const [warn, onChange, standAside, close] = [vi.fn(), vi.fn(), vi.fn(), vi.fn(async () => { await work() })]
  const calls = new MachineCalls({
    apply: async () => [await work()], snapshot: async function * () { yield await work() }, restore: async () => { await work() },
    digest: work, close
  }, clock, warn)
  const watch = new HangWatch({
    calls, clock, onChange, electionMs: 1_000, log: vi.fn() as unknown as Log,
    group: { self: 'a', standAside, status: () => ({ configuration: { voters: ['a', 'b', 'frozen'] } }) as unknown as RaftStatus },
    appliedBy: async voter => voter === 'frozen' ? await new Promise(() => {}) : clock.now() - start >= otherMs ? 8 : 7
  })
  return { clock, calls, watch, warn, onChange, standAside, close }
}

const methods: Record<string, (machine: StateMachine) => unknown> = {
  apply: machine => machine.apply(commands),
  snapshot: machine => machine.snapshot()[Symbol.asyncIterator]().next(),
  restore: machine => machine.restore((async function * () {})(), {} as SnapshotMeta),
  digest: machine => machine.digest?.()
}

it('reports a hang until the apply ends, and then runs no timer', async () => {
  const { clock, calls, watch, onChange, standAside } = watched(20_000, 0)
  void calls.machine.apply(commands)
  await clock.advance(3_000)
  expect(watch.hang).toContain('log entries 7 to 8')
  expect(standAside).toHaveBeenCalled()
  await clock.advance(20_000)
  expect([watch.hang, onChange.mock.calls, clock.pending]).toEqual([undefined, [[true], [false]], 0])
})

it('only warns of a command that is slow on all members', async () => {
  const { clock, calls, warn, onChange } = watched(30_000, 20_000)
  void calls.machine.apply(commands)
  await clock.advance(31_000)
  expect(onChange).not.toHaveBeenCalled()
  expect(warn.mock.calls).toEqual([[expect.stringContaining('No other voter is known to be faster')]])
})

it.each(['snapshot', 'restore', 'digest'])('takes time in %s for no hang', async method => {
  const { clock, calls, warn } = watched(30_000, 0)
  await Promise.all([methods[method](calls.machine), clock.advance(31_000)])
  expect(warn).not.toHaveBeenCalled()
})

it.each(Object.keys(methods))('gives up %s in a stop, and closes the machine only after that call', async method => {
  const { clock, calls, close } = watched(2 * STOP_WAIT_MS, Infinity)
  calls.limitWaits()
  await Promise.all([expect(methods[method](calls.machine)).rejects.toThrow(`${method}()`), clock.advance(STOP_WAIT_MS)])
  await calls.machine.close?.()
  expect(close).not.toHaveBeenCalled()
  await clock.advance(STOP_WAIT_MS)
  expect(close).toHaveBeenCalledOnce()
  await expect(async () => await methods[method](calls.machine)).rejects.toThrow('has stopped')
})

it('waits for a slow close, in which a machine may save its state', async () => {
  const { clock, calls } = watched(2 * STOP_WAIT_MS, Infinity)
  const closed = vi.fn()
  calls.limitWaits()
  void calls.machine.close?.().then(closed)
  await clock.advance(2 * STOP_WAIT_MS - 1)
  expect(closed).not.toHaveBeenCalled()
  await clock.advance(1)
  expect([closed.mock.calls.length, calls.isAbandoned]).toEqual([1, false])
})

it.each([undefined, 'silent'] as const)('names the hang of a voter whose absence is %s, only in its own group', absence => {
  const safety = (hung: string) => safetyOf({
    configuration: { voters: ['a.1', 'b.1', 'c.1'], outgoing: [] }, leader: 'a.1', nodeOf: voter => voter[0],
    absenceOf: voter => voter === hung ? absence : undefined, nodes: { ...NO_NODE_FACTS, hung: new Set([hung]) }
  })
  expect(safety('b.1')).toEqual({ faultTolerance: 0, faults: ['node b has a state machine that hangs'], uncounted: ['b'] })
  expect(safety('b.2')).toEqual({ faultTolerance: 1, faults: [], uncounted: [] })
})
