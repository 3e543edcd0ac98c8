import { describe, expect, it } from 'vitest'
import { TaskLimit } from '../../src/scheduling/task-limit.js'

/** Lets all promises settle that need nothing else. */
const settle = async (): Promise<void> => { await new Promise(resolve => { setImmediate(resolve) }) }

function tasks (limit: TaskLimit, names: string, begun: string[]): Map<string, { end: () => void, result: Promise<string> }> {
  return new Map([...names].map(name => {
    const { promise, resolve } = Promise.withResolvers<void>()
    const result = limit.run(async () => {
      begun.push(name)
      await promise
      return name
    })
    return [name, { end: () => { resolve() }, result }]
  }))
}

describe('TaskLimit', () => {
  it('runs as many tasks at a time as it allows, in order', async () => {
    const begun: string[] = []
    const running = tasks(new TaskLimit(2), 'abcd', begun)
    await settle()
    expect(begun).toEqual(['a', 'b'])
    running.get('b')?.end()
    expect(await running.get('b')?.result).toBe('b')
    await settle()
    expect(begun).toEqual(['a', 'b', 'c'])
  })

  it('continues after a task that fails', async () => {
    const limit = new TaskLimit(1)
    const failing = limit.run(async () => { throw new Error('no') })
    const next = limit.run(async () => 'next')
    await expect(failing).rejects.toThrow('no')
    expect(await next).toBe('next')
  })

  it('skips a task whose signal aborts while it waits, and lets a running one end by itself', async () => {
    const begun: string[] = []
    const limit = new TaskLimit(1)
    const abort = new AbortController()
    const { promise, resolve } = Promise.withResolvers<string>()
    const running = limit.run(async () => await promise, abort.signal)
    const skipped = limit.run(async () => { begun.push('skipped') }, abort.signal)
    const last = tasks(limit, 'z', begun)
    abort.abort(new Error('enough'))
    await expect(skipped).rejects.toThrow('enough')
    resolve('done')
    expect(await running).toBe('done')
    await settle()
    expect(begun).toEqual(['z'])
    last.get('z')?.end()
    await expect(limit.run(async () => {}, abort.signal)).rejects.toThrow('enough')
  })
})
