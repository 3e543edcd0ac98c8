import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { Pipeline } from '../../../src/addons/gateway/pipeline.js'

describe('the requests of one connection', () => {
  it('run together only if they are reads without a write between them', async () => {
    const pipeline = new Pipeline()
    const started: string[] = []
    for (const name of ['read 1', 'read 2', 'write 3', 'write 4', 'read 5', 'read 6']) {
      void Promise.resolve(pipeline.enter(name.startsWith('read'), 10)).then(() => started.push(name))
    }
    const steps: string[][] = []
    for (let left = 0; left < 6; left++) {
      await setImmediate()
      steps.push(started.splice(0))
      pipeline.leave()
    }
    expect(steps).toEqual([['read 1', 'read 2'], [], ['write 3'], ['write 4'], ['read 5', 'read 6'], []])
    expect(pipeline.enter(false, 10)).toBeUndefined()
  })

  it('are refused if too many wait', () => {
    const pipeline = new Pipeline()
    for (let i = 0; i < 3; i++) void pipeline.enter(false, 2)
    expect(() => pipeline.enter(true, 2)).toThrow(/has 2 requests that wait/)
  })
})
