import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Child } from '../../../test/support/child.js'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { programPath } from '../../../test/support/program.js'
import { get, post } from '../../../examples/shared/request.js'
import { RunningExample } from '../../../test/support/running-example.js'

interface Status { node_id: number, is_leader: boolean, current_leader: number | null, current_term: number, event_count: number }
interface Stored { events: Array<{ Critical: { GameStateChange?: { state: string } } }> }

let example: RunningExample
beforeAll(async () => {
  example = new RunningExample('game-events')
  await example.ready()
}, 180_000)
afterAll(async () => { await example.stop() })

/** Runs commands in which the workers are called `worker1:8080` to `worker3:8080`. */
async function shell (commands: string): Promise<string> {
  const hosts = example.nodes.map(({ number, url }) => `--connect-to worker${number}:8080:127.0.0.1:${new URL(url).port}`)
  return await example.shell(`curl () { command curl --silent --show-error ${hosts.join(' ')} "$@"; }\n${commands}`).ended
}

describe('game-events', () => {
  it('shows an event that one worker accepted and another one returns', () => {
    expect(example.output).toMatch(/POST \S+\/events .*\n200 {"success":true,"message":"Event committed at log index (\d+)","log_index":\1}/)
    expect(example.output).toMatch(/GET \S+\/events\n200 {"events":\[{"Critical":{"PlayerJoin":{.*"name":"Alice"/)
  })

  it('answers the requests of the README', async () => {
    const [live, submit, read, status] = await example.readmeRequests()
    const listener = example.shell(live)
    try {
      await listener.until(': listening')
      const submitted = await example.shell(submit).ended
      expect(submitted).toMatch(/"message":"Event committed at log index \d+".*"message":"Event sent to 1 listeners","log_index":null/)
      await listener.until('event: critical\ndata: {"Critical":{"PlayerJoin":{"player_id":7')
      await listener.until('event: ephemeral\ndata: {"Ephemeral":{"PlayerMove":{"player_id":7')
    } finally {
      listener.kill()
    }
    expect(await example.shell(read).ended).toMatch(/Alice.*Bob.*"count":2.*Bob/)
    const [state, workers] = (await example.shell(status).ended).replace('}{', '}\n{').split('\n').map(line => JSON.parse(line) as unknown)
    expect(state).toEqual({ node_id: 3, is_leader: expect.any(Boolean), current_leader: expect.any(Number), current_term: expect.any(Number), event_count: 2 })
    expect(workers).toEqual({ workers: [1, 2, 3].map(id => ({ node_id: id, voter: true, leader: expect.any(Boolean) })) })
  })

  it('answers the requests of the OpenRaft workers', async () => {
    const submitted = await shell(`curl -X POST http://worker1:8080/events \\
      -H "Content-Type: application/json" \\
      -d '{
        "event": {
          "Critical": {
            "PlayerJoin": {
              "player_id": 1,
              "name": "TestPlayer",
              "timestamp": 1234567890
            }
          }
        }
      }'`)
    expect(submitted).toMatch(/^{"success":true,"message":"Event committed at log index (\d+)","log_index":\1}$/)
    for (const { url } of example.nodes) {
      const { events, count } = await get<Stored & { count: number }>(`${url}/events`)
      expect(events[count - 1]).toEqual({ Critical: { PlayerJoin: { player_id: 1, name: 'TestPlayer', timestamp: 1234567890 } } })
    }
    const printed = await shell(`for worker in worker1 worker2 worker3; do
      echo "=== $worker ==="
      curl http://$worker:8080/status
    done`)
    const all = printed.split(/=== \w+ ===/).slice(1).map(text => JSON.parse(text) as Status)
    const [{ current_leader, current_term }] = all
    expect(all).toEqual([1, 2, 3].map(node_id => ({ node_id, is_leader: node_id === current_leader, current_leader, current_term, event_count: 3 })))
    expect(all.filter(({ is_leader }) => is_leader)).toHaveLength(1)
  })

  it('returns 64-bit numbers digit for digit, in every kind of event', async () => {
    const [player, timestamp] = ['"player_id":76561197960287930', '"timestamp":18446744073709551615']
    const critical = [
      `{"PlayerJoin":{${player},"name":"Gabe",${timestamp}}}`,
      `{"PlayerLeave":{"player_id":9007199254740993,${timestamp}}}`,
      `{"ScoreUpdate":{${player},"score":-2147483648,${timestamp}}}`,
      `{"GameStateChange":{"state":"over",${timestamp}}}`
    ].map(event => `{"Critical":${event}}`)
    const ephemeral = [
      `{"PlayerMove":{${player},"x":1.5,"y":-2,"z":3.4e+38,${timestamp}}}`,
      `{"PlayerAction":{${player},"action":"jump",${timestamp}}}`
    ].map(event => `{"Ephemeral":${event}}`)
    const listener = example.shell('curl -N localhost:8082/events/live')
    try {
      await listener.until(': listening')
      for (const event of [...critical, ...ephemeral]) {
        expect(await shell(`curl http://worker3:8080/events -d '{"event":${event}}'`)).toContain('"success":true')
        await listener.until(`data: ${event}\n`)
      }
    } finally {
      listener.kill()
    }
    expect(await shell('curl http://worker1:8080/events')).toContain(critical.join(','))
  })

  it('names a worker by its 64-bit WORKER_ID', async () => {
    const [id, port, data] = ['18446744073709551615', await findFreePorts(), await mkdtemp(join(example.directory, 'worker-'))]
    const env = { WORKER_ID: id, HTTP_ADDR: `127.0.0.1:${port}`, RAFT_ADDR: `127.0.0.1:${port + 1}`, DATA_DIR: data }
    const worker = new Child<object>({ name: 'a worker', script: programPath('examples/game-events/server.js'), env })
    try {
      await worker.until('its group', ({ event }) => event === 'ready')
      expect(await shell(`curl ${env.HTTP_ADDR}/status`)).toContain(`{"node_id":${id},"is_leader":true,"current_leader":${id},`)
      expect(await shell(`curl ${env.HTTP_ADDR}/workers`)).toContain(`{"node_id":${id},`)
      expect(await shell(`curl -X DELETE ${env.HTTP_ADDR}/workers/18446744073709551614`)).toContain('There is no worker 18446744073709551614')
    } finally {
      await worker.kill()
      await rm(data, { recursive: true })
    }
  })

  it('refuses numbers that are no unsigned 64-bit numbers, and broken JSON', async () => {
    const submit = async (id: string): Promise<Response> => {
      const body = `{"event":{"Critical":{"PlayerLeave":{"player_id":${id},"timestamp":1}}}}`
      return await fetch(`${example.nodes[0].url}/events`, { method: 'POST', body })
    }
    for (const id of ['18446744073709551616', '-76561197960287930', '1.5', '7.6561197960287930e16']) {
      expect(await (await submit(id)).text()).toContain('must be a whole number from 0 to 18446744073709551615')
    }
    for (const id of ['"1"', '', '9'.repeat(100_000), '['.repeat(100_000)]) expect((await submit(id)).status).toBe(400)
  })

  it('refuses an event that a page of another site sends', async () => {
    const body = '{"event":{"Critical":{"PlayerLeave":{"player_id":1,"timestamp":1}}}}'
    const response = await fetch(`${example.nodes[0].url}/events`, { method: 'POST', body, headers: { Origin: 'https://example.com' } })
    expect(response.status).toBe(403)
  })

  it('refuses invalid events', async () => {
    const [{ url }] = example.nodes
    for (const event of [undefined, { Critical: { PlayerMove: {} } }, { Critical: { PlayerLeave: { player_id: -1, timestamp: 1 } } }]) {
      const response = await post(`${url}/events`, { event })
      expect(response.status).toBe(400)
      expect(await response.json()).toMatchObject({ success: false, log_index: null })
    }
  })

  it('loses and repeats no acknowledged event when the leader is killed', async () => {
    const nodes = example.nodes
    const { current_leader: leader } = await get<Status>(`${nodes[0].url}/status`)
    const { writes, back } = await example.killDuringWrites(nodes[Number(leader) - 1], async (url, name, state) => {
      return await post(`${url}/events`, { event: { Critical: { GameStateChange: { state: `${name}=${state}`, timestamp: 1 } } } })
    })
    await back
    for (const { url } of nodes) {
      const { events } = await get<Stored>(`${url}/events`)
      const stored = events.map(({ Critical }) => Critical.GameStateChange?.state ?? '').filter(state => state.startsWith('load-'))
      expect(writes.compare(stored.map(state => state.split('=') as [string, string]))).toEqual([])
      expect(new Set(stored).size).toBe(stored.length)
    }
  })

  it('removes a worker only by force if no other one may fail afterwards', async () => {
    const [{ url }] = example.nodes
    const remove = async (query: string): Promise<Response> => await fetch(`${url}/workers/2${query}`, { method: 'DELETE' })
    expect((await remove('')).status).toBe(409)
    expect((await remove('?force=true')).status).toBe(200)
    expect(await get(`${url}/workers`)).toMatchObject({ workers: [{ voter: true }, { voter: true }] })
    expect((await remove('')).status).toBe(404)
  })

  it('stops at Ctrl-C', async () => { expect(await example.stop()).toBe(0) })
})
