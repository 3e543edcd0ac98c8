import { BlockList } from 'node:net'
import { describe, expect, it } from 'vitest'
import { readBody } from '../../../src/addons/gateway/body.js'
import { describeConnection } from '../../../src/addons/gateway/connection.js'
import { WebExchange } from '../../../src/addons/gateway/web-exchange.js'

function post (parts: readonly Uint8Array[], error?: Error): WebExchange {
  const body = new ReadableStream({
    start (controller) {
      for (const part of parts) controller.enqueue(part)
      if (error === undefined) controller.close()
      else controller.error(error)
    }
  })
  const request = new Request('http://localhost/', { method: 'POST', body, duplex: 'half' } as RequestInit)
  return new WebExchange(request, describeConnection(undefined, new BlockList()))
}

describe('the body of a request', () => {
  const part = new Uint8Array(10)

  it('is counted while it arrives, and may be refused at any time', async () => {
    let size = 0
    expect(await readBody(post([part, part]), 20, bytes => { size += bytes })).toHaveLength(20)
    expect(size).toBe(20)
    await expect(readBody(post([part, part]), 19)).rejects.toThrow(/at most 19 bytes/)
    await expect(readBody(post([part]), 20, () => { throw new Error('no room') })).rejects.toThrow('no room')
  })

  it('that ends too early is a fault of the client, and not of the node', async () => {
    await expect(readBody(post([], new Error('aborted')), 20)).rejects.toMatchObject({ name: 'AbortedError', status: 400 })
  })
})
