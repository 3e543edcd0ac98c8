import { expect, it, vi } from 'vitest'
import { Stopping } from '../../../src/base/async/stopping.js'

it('aborts a signal that was taken before the end, once and with the first reason', () => {
  const stopping = new Stopping()
  const { signal } = stopping
  const onAbort = vi.fn()
  signal.addEventListener('abort', onAbort)
  stopping.throwIfAborted()
  stopping.abort(new Error('first'))
  stopping.abort(new Error('second'))
  expect(onAbort).toHaveBeenCalledTimes(1)
  expect([stopping.aborted, signal.reason]).toEqual([true, new Error('first')])
  expect(() => { stopping.throwIfAborted() }).toThrow('first')
})

it('returns an aborted signal after the end', () => {
  const stopping = new Stopping()
  stopping.abort(new Error('over'))
  expect([stopping.signal.aborted, stopping.signal.reason]).toEqual([true, new Error('over')])
})
