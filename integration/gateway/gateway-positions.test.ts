import { expect, it } from 'vitest'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { HttpCaller } from '../support/http-caller.js'
import { LocalNodes } from '../support/local-nodes.js'

const SECRET = 'the secret of the gateway in this test'

it('refuses a position that the group has not reached, and accepts its latest one', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const cluster = await nodes.all[0].join('/raft/positions', { bootstrap: { mode: 'force' } })
  await using server = await serveHttp(nodes.all[0], { secret: SECRET })
  const http = new HttpCaller(() => [server.url], SECRET)
  const { index } = await cluster.eventLog('events').append('first')
  const after = (id: number) => ({ headers: { accept: 'text/event-stream', 'last-event-id': String(id) } })

  // The second watch would share the first one.
  const [current, ahead] = [await http.events('/v1/watch', after(index)), await http.events('/v1/watch', after(index + 1))]
  expect([(await current.next())?.event, (await ahead.next())?.event, await ahead.next()]).toEqual(['ready', 'compacted', undefined])
  const follower = await http.events('/v1/events', after(index + 1))
  expect([(await follower.next())?.event, (await follower.next())?.event]).toEqual(['ready', 'compacted'])
  expect([await http.status(`/v1/events?after=${index}`), await http.status(`/v1/events?after=${index + 1}`)]).toEqual([200, 410])
  await cluster.set('key', 'value')
  expect((await current.next())?.event).toBe('change')
  await current.close()
})
