import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { InvalidValueError } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Client, Cluster } from '../../src/index.js'

let nodes: LocalNodes
let cluster: Cluster
let client: Client

beforeAll(async () => {
  nodes = await LocalNodes.start(['member', 'outsider'])
  cluster = await nodes.all[0].join('/raft/json', { preset: 'local', bootstrap: { mode: 'force' } })
  client = nodes.all[1].client('/raft/json')
  await client.barrier()
})
afterAll(async () => { await nodes?.[Symbol.asyncDispose]() })

describe('the JSON view', () => {
  it('counts every update of a member, a client and a session', async () => {
    await using session = await client.session()
    const views = [cluster.json<number>(), client.json<number>(), session.json<number>()]
    await Promise.all(views.flatMap(view => Array.from({ length: 10 }, async () => await view.update('n', (n = 0) => n + 1))))
    expect(await Promise.all(views.map(async view => await view.get('n')))).toEqual([30, 30, 30])
  })

  it('delivers the messages of a topic, also after an invalid one', async () => {
    const Move = z.object({ x: z.number() })
    await using moves = await client.json(Move).subscribe('moves')
    await cluster.publish('moves', '{"x":"left"}')
    await cluster.json(Move).publish('moves', { x: 1 })
    const [{ value: bad }, { value: good }] = await Promise.all([moves.next(), moves.next()])
    expect(bad.error).toBeInstanceOf(InvalidValueError)
    expect(() => bad.data).toThrow(/on topic "moves" does not match the schema: x: /)
    expect(good).toEqual({ topic: 'moves', data: { x: 1 }, publisher: nodes.all[0].peerId.toString(), error: undefined })
    expect(moves.missed).toBe(0)
  })

  it('warns of an item that a consumer skips', async () => {
    const warned = new Promise<string>(resolve => {
      process.on('warning', function onWarning ({ message }) {
        if (!message.includes('queue q')) return
        process.off('warning', onWarning)
        resolve(message)
      })
    })
    const queue = client.json<string>().queue('q')
    await cluster.queue('q').push('oops')
    await queue.push('apples')
    const stop = new AbortController()
    await queue.consume(({ value }) => { stop.abort(value) }, { signal: stop.signal })
    expect(stop.signal.reason).toBe('apples')
    expect(await warned).toMatch(/Item \d+ of queue q is not JSON/)
  })
})
