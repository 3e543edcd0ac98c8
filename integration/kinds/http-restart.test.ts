/** The responses of a gateway whose node stops, starts or has been paused. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { describe, expect, it } from 'vitest'
import { gateway } from '../../src/addons/gateway/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { listen } from '../support/mounted-gateway.js'
import { ALONE, Nodes, SECRET, WAIT } from './kinds.js'
import type { Socket } from 'node:net'

const NAMESPACE = '/raft/restart'

describe.each(KINDS)('the gateway of %s', kind => {
  it.each(['its own', "the program's"])('in %s server sends waiters away at a stop, and leaves holders their locks', async where => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    await (await node.join(NAMESPACE, ALONE)).waitForLeader()
    await using web = gateway(node, { secret: false })
    await using mounted = await listen(web.listener)
    let { url } = where === 'its own' ? await node.serveHttp({ secret: false }) : mounted
    const post = async (path: string, body: object): Promise<Response> =>
      await fetch(url + path, { method: 'POST', body: JSON.stringify({ wait: '55s', ...body }) })
    const lock = async (): Promise<unknown> => await (await fetch(`${url}/v1/locks/l`)).json()
    const { token } = await (await post('/v1/locks/l', { ttl: '10m' })).json() as { token: number }
    const waits = Promise.all([post('/v1/queues/q/take', {}), post('/v1/locks/l', { ttl: '10m' })])
    await expect.poll(lock, WAIT).toMatchObject({ waiting: 1 })

    await node.shutdown()
    expect.soft((await waits).map(({ status }) => status)).toEqual([503, 503])
    const next = await nodes.add('createNode', 'a')
    await (await next.join(NAMESPACE)).waitForLeader()
    url = (await next.serveHttp({ secret: false })).url
    expect(await lock()).toMatchObject({ holder: { token }, waiting: 0 })
  })
})

it('a node that has yet to learn the tokens of its group does not call them wrong', async () => {
  await using nodes = await Nodes.create()
  await using elsewhere = await Nodes.create()
  const [member, fresh] = [await nodes.add('createNode', 'a'), await elsewhere.add('createNode', 'b')]
  await (await member.join(NAMESPACE, ALONE)).waitForLeader()
  const created = await fetch(`${(await member.serveHttp({ secret: SECRET })).url}/v1/tokens`, {
    method: 'POST', body: '{"label":"shop"}', headers: { authorization: `Bearer ${SECRET}` }
  })
  const { token } = await created.json() as { token: string }
  const status = async (): Promise<number> => {
    await using server = await fresh.serveHttp({ secret: SECRET })
    return (await fetch(`${server.url}/v1/kv/k`, { headers: { authorization: `Bearer ${token}` } })).status
  }
  await (await fresh.join('/raft/other', ALONE)).waitForLeader()
  await fresh.join('/raft/optional', { bootstrap: { mode: 'join' }, optional: true })
  expect(await status()).toBe(401)
  await fresh.join(NAMESPACE, { bootstrap: { mode: 'join' } })
  expect(await status()).toBe(503)
})

it('a node that was paused drops the writes of clients that have left, and executes the others', async () => {
  await using nodes = await Nodes.create()
  const node = await nodes.add('createNode', 'a')
  const cluster = await node.join(NAMESPACE, ALONE)
  await cluster.waitForLeader()
  const { url } = await node.serveHttp({ secret: false })
  const prepare = async (key: string): Promise<() => Socket> => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1')
    await once(socket, 'connect')
    return () => {
      socket.write(`PUT /v1/kv/${key} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1\r\n\r\nx`)
      return socket
    }
  }
  const [impatient, patient] = [await prepare('impatient'), await prepare('patient')]
  impatient().destroy()
  const response = once(patient(), 'data')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_100)
  expect(String(await response)).toContain('200 OK')
  await cluster.set('later', 'x')
  expect(await cluster.get('impatient')).toBeUndefined()
})
