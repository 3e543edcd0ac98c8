// Calls Hono's serve(), which replaces the global Request and Response, and only then loads the gateway. Prints the statuses of requests
// that share a connection.
import '../../src/base/polyfill.js'
import { serve } from '@hono/node-server'
import { HttpCaller } from '../support/http-caller.js'
import { LocalNodes } from '../support/local-nodes.js'
import { listen, mounts } from '../support/mounted-gateway.js'

const own = serve({ fetch: () => new Response('mine'), port: 0, hostname: '127.0.0.1' })
const { gateway } = await import('../../src/addons/gateway/index.js')

const nodes = await LocalNodes.start(['a'])
await (await nodes.all[0].join('/raft/hono', { bootstrap: { mode: 'force' } })).waitForLeader()
const web = gateway(nodes.all[0], { secret: false })
for (const [kind, mount] of Object.entries(mounts)) {
  const server = await listen(mount(web, ''))
  const http = new HttpCaller(() => [server.url], '')
  const events = await http.events('/v1/watch')
  const lines = ['PUT /v1/kv/a', 'GET /v1/kv/a', 'GET /none', 'GET /health']
  const text = await http.raw(lines.map((line, i) => {
    return `${line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nConnection: ${i === lines.length - 1 ? 'close' : 'keep-alive'}\r\n\r\n`
  }).join(''))
  const seen = [...text.match(/(?<=HTTP\/1\.1 )\d+/g) ?? [], (await events.next())?.event, (await events.next())?.event]
  process.stdout.write(`${kind} ${seen.join(' ')}\n`)
  await events.close()
  await server[Symbol.asyncDispose]()
}
web.close()
own.close()
await nodes[Symbol.asyncDispose]()
