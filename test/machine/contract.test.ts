import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { describe, expect, it, vi } from 'vitest'
import { pause } from '../../src/base/async/signals.js'
import { UnavailableError } from '../../src/errors.js'
import { repeatIfLate } from '../../src/machine/call-limit.js'
import { encodeOnce, encodeOpen, ExactlyOnce } from '../../src/machine/exactly-once.js'
import { MachineAdapter } from '../../src/machine/machine-adapter.js'
import { MachineCalls } from '../../src/machine/machine-calls.js'
import { ManualClock } from '../node/support/manual-clock.js'
import { entry, metaAt } from './support.js'
import type { StateMachine } from '../../src/machine/types.js'

const secret = new Uint8Array(16)

describe.each(['plain', 'wrapped'])('a %s machine', kind => {
  function hosted (methods: object) {
    const [clock, warn] = [new ManualClock(), vi.fn()]
    let restored: string | undefined
    const restore: StateMachine['restore'] = async source => { restored = await text(source) }
    const own = { apply: () => [new Uint8Array(0)], restore, ...methods } as unknown as StateMachine
    const machine = kind === 'plain' ? own : new ExactlyOnce(own)
    const adapter = new MachineAdapter(machine, { clock, warn })
    /** Returns the text that `restore` gets. `meanwhile` runs as soon as the engine would apply commands again. */
    const copy = async (meanwhile = () => {}) => {
      const { source } = await adapter.snapshot()
      meanwhile()
      await machine.restore(source, metaAt(1))
      return restored
    }
    return { clock, warn, adapter, copy }
  }

  it('may await something before the first piece of its snapshot', async () => {
    let count = 89
    const { clock, copy } = hosted({ async * snapshot () { await pause(clock, 1_000); yield Buffer.from(String(count)) } })
    const copied = copy(() => { count = 98 })
    await clock.advance(1_000)
    expect(await copied).toBe('89')
  })

  it('loses a snapshot whose first piece is late, and gets more time for the next one', async () => {
    let running = 0
    const { clock, copy } = hosted({
      async * snapshot () {
        running++
        try {
          await pause(clock, 7_000)
          yield 'state'
        } finally {
          running--
        }
      }
    })
    await Promise.all([expect(copy()).rejects.toThrow(/within 5 s.*gets 10 s/), clock.advance(5_000)])
    await expect(copy()).rejects.toThrow('An earlier snapshot()')
    await clock.advance(2_000)
    expect(running).toBe(0)
    expect((await Promise.all([copy(), clock.advance(7_000)]))[0]).toBe('state')
  })

  describe('whose late snapshot is repeated', () => {
    function slow (ms: number) {
      const calls: number[] = []
      const host = hosted({ async * snapshot () { calls.push(clock.now()); await pause(clock, ms); yield 'state' } })
      const { clock } = host
      const start = clock.now()
      const outcome = async (signal?: AbortSignal): Promise<unknown> => await repeatIfLate(host.copy, signal).catch((error: unknown) => error)
      return { ...host, outcome, starts: () => calls.map(at => at - start) }
    }

    it.each([[4_000, [0]], [6_000, [0, 6_000]]])('gives its state if the first piece takes %i ms', async (ms, expected) => {
      const { clock, outcome, starts } = slow(ms)
      const [state] = await Promise.all([outcome(), clock.advance(20_000)])
      expect([state, starts()]).toEqual(['state', expected])
    })

    it('also serves a caller that comes while the late call runs', async () => {
      const { clock, copy, outcome } = slow(7_000)
      await Promise.all([expect(copy()).rejects.toThrow('within 5 s'), clock.advance(5_000)])
      expect((await Promise.all([outcome(), clock.advance(20_000)]))[0]).toBe('state')
    })

    it.each([[12_000, [0, 12_000]], [3_600_000, [0]]])('fails with a class if the first piece takes %i ms', async (ms, expected) => {
      const { clock, outcome, starts } = slow(ms)
      const [error] = await Promise.all([outcome(), clock.advance(40_000)])
      expect(error).toBeInstanceOf(UnavailableError)
      expect([(error as Error).name, starts()]).toEqual(['UnavailableError', expected])
    })

    it('is not called again after an abort or a close', async () => {
      const [aborted, closed] = [slow(6_000), slow(3_600_000)]
      const outcomes = Promise.all([aborted.outcome(AbortSignal.abort()), closed.outcome()])
      await aborted.clock.advance(20_000)
      await closed.clock.advance(5_000)
      await closed.adapter.close()
      expect(await outcomes).toMatchObject([{ name: 'AbortError' }, { name: 'UnavailableError' }])
      expect([aborted.starts(), closed.starts()]).toEqual([[0], [0]])
    })

    it('is not called again after an error of its own', async () => {
      const snapshot = vi.fn(() => { throw new Error('a bug') })
      await expect(repeatIfLate(hosted({ snapshot }).copy)).rejects.toThrow('a bug')
      expect(snapshot).toHaveBeenCalledOnce()
    })
  })

  it('may take long after an empty first piece, but not for ever', async () => {
    const slow = (ms: number) => {
      const { clock, copy } = hosted({ async * snapshot () { yield ''; await pause(clock, ms); yield 'state' } })
      return Promise.all([copy(), clock.advance(60_000)])
    }
    expect((await slow(59_000))[0]).toBe('state')
    await expect(slow(3_600_000)).rejects.toThrow('has not yielded its next piece')
  })

  it('loses a digest that is late, and gets more time for the next one', async () => {
    const { clock, adapter } = hosted({ digest: async () => await pause(clock, 40_000).then(() => 'state') })
    await Promise.all([expect(adapter.digest()).rejects.toThrow('has not returned within 30 s'), clock.advance(40_000)])
    expect((await Promise.all([adapter.digest(), clock.advance(40_000)]))[0]).toHaveLength(64)
  })

  it.each([true, false])('is reset or refused if a second join replays its log (reset: %s)', async hasReset => {
    const [reset, warn] = [vi.fn(), vi.fn()]
    const own = { apply: () => [new Uint8Array(0)], reset: hasReset ? reset : undefined } as unknown as StateMachine
    for (const earlierJoins of [0, 1, 2]) {
      const machine = kind === 'plain' ? own : new ExactlyOnce(own)
      const adapter = new MachineAdapter(machine, { calls: new MachineCalls(machine, new ManualClock(), warn) })
      if (hasReset || earlierJoins === 0) {
        await adapter.open()
        await adapter.apply([entry(1, encodeOpen(secret))])
      } else await expect(adapter.open()).rejects.toThrow('join with a new machine')
      expect([reset.mock.calls.length, warn.mock.calls.length]).toEqual([hasReset ? earlierJoins : 0, 0])
      await adapter.close()
    }
  })

  it('may yield strings, and bytes of any form', async () => {
    const pieces = ['500 🙂\n', '', [97], Uint8Array.of(98).buffer, Int8Array.of(99)]
    expect(await hosted({ snapshot: () => Readable.from(pieces) }).copy()).toBe('500 🙂\nabc')
  })

  it.each([[500], [{ a: 1 }], [[500]], [['a']], [Float64Array.of(1)], [new DataView(new ArrayBuffer(1))], ['🙂'[0]]])(
    'fails a snapshot with the piece %o', async piece => {
      await expect(hosted({ snapshot: () => Readable.from(['first', piece]) }).copy()).rejects.toThrow('has yielded')
    })

  it('learns that its snapshot is no stream', async () => {
    await expect(hosted({ snapshot: async () => Buffer.from('state') }).copy()).rejects.toThrow('of the type Promise')
  })

  it.each([['done', 1], [[300], 1], [Buffer.from('done'), 0], [[1], 0], ['', 0]])('with the result %o gets %d warnings', async (result, count) => {
    const { adapter, warn } = hosted({ apply: () => [result] })
    const commands = [1, 2].map(sequence => encodeOnce({ session: 1, secret, sequence, acknowledged: 1, command: Uint8Array.of(1) }))
    for (const [i, command] of [encodeOpen(secret), ...commands].entries()) await adapter.apply([entry(i + 1, command)])
    expect(warn).toHaveBeenCalledTimes(count)
  })
})
