import { once } from 'node:events'
import { createServer } from 'node:http'
import { describe, expect, it } from 'vitest'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode } from '../../../src/index.js'
import { spawnNode } from '../../../src/spawn/index.js'
import { temporaryDirectory } from '../../../test/storage/support.js'
import type { ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

describe.each([['createNode', createNode], ['spawnNode', spawnNode]] as const)('a request takes a lock in the shutdown of %s', (_, start) => {
  it('on a server that closes first, as the guide says', async () => {
    await using node = await start({ dataDir: await temporaryDirectory() })
    const cluster = await node.join('/raft/shop')
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const answered = fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, { headers: { connection: 'close' } })
    const [, response] = await once(server, 'request') as [unknown, ServerResponse]
    const ended = new Promise(resolve => server.close(resolve)).then(async () => await node.shutdown())
    await (await cluster.lock('stock')).release()
    response.end()
    expect([(await answered).status, await ended]).toEqual([200, { finished: true, abandoned: 0 }])
  })

  it('on the gateway, also after the drain', async () => {
    await using node = await start({ dataDir: await temporaryDirectory() })
    await (await node.join('/raft/shop')).ready()
    await using server = await ('pid' in node ? node.serveHttp({ secret: false }) : serveHttp(node, { secret: false }))
    await node.raft.drain()
    const response = await fetch(`${server.url}/v1/locks/stock`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' })
    expect(response.status).toBe(200)
  })
})
