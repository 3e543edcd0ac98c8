import { expect, it, vi } from 'vitest'
import { LazyAbortController } from '../../../src/base/async/lazy-abort-controller.js'

it('aborts a signal that was taken before the end, once and with the first reason', () => {
  const controller = new LazyAbortController()
  const { signal } = controller
  const onAbort = vi.fn()
  signal.addEventListener('abort', onAbort)
  controller.throwIfAborted()
  controller.abort(new Error('first'))
  controller.abort(new Error('second'))
  expect(onAbort).toHaveBeenCalledTimes(1)
  expect([controller.aborted, signal.reason]).toEqual([true, new Error('first')])
  expect(() => { controller.throwIfAborted() }).toThrow('first')
})

it('returns an aborted signal after the end', () => {
  const controller = new LazyAbortController()
  controller.abort(new Error('over'))
  expect([controller.signal.aborted, controller.signal.reason]).toEqual([true, new Error('over')])
})

it('takes a listener for each of many peers without a warning', () => {
  using warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const { signal } = new LazyAbortController()
  for (let i = 0; i < 20; i++) signal.addEventListener('abort', () => {})
  expect(warning).not.toHaveBeenCalled()
})
