import { EventEmitter } from 'node:events'
import { expect, it, vi } from 'vitest'
import { stopSignal } from '../../src/cli/stop-signal.js'

it('the first signal starts a clean stop, and a later one exits, unless it is a copy of the first', () => {
  let now = 1_000
  const exits: number[] = []
  const process = Object.assign(new EventEmitter(), { exit: (code: number) => { exits.push(code) } })
  const signal = stopSignal(process, { now: () => now })
  expect(signal.aborted).toBe(false)
  process.emit('SIGTERM')
  expect(signal.aborted).toBe(true)
  now += 299
  process.emit('SIGTERM')
  expect(exits).toEqual([])
  now++
  process.emit('SIGINT')
  expect(exits).toEqual([1])
})

it('takes the listeners of many requests without a warning', () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const signal = stopSignal({ on: () => {}, exit: () => {} }, { now: () => 0 })
  for (let i = 0; i < 100; i++) signal.addEventListener('abort', () => {})
  expect(warn).not.toHaveBeenCalled()
})
