import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { get, post } from '../../../examples/shared/request.js'
import { RunningExample } from '../../../test/support/running-example.js'

let example: RunningExample
beforeAll(async () => {
  example = new RunningExample('control-plane')
  await example.ready()
}, 180_000)
afterAll(async () => { await example.stop() })

describe('control-plane', () => {
  it('returns the log index of a mutation, which all nodes then have', () => {
    expect(example.output).toMatch(/POST \S+\/apply .*\n200 {"index":\d+}/)
    expect(example.output).toMatch(/GET \S+\/tenants\n200 {"tenants":\[{"slug":"acme","name":"Acme Inc."}\]}/)
  })

  it('knows the nodes by their names', async () => {
    const [{ url }] = example.nodes
    expect(await get(`${url}/stats`)).toMatchObject({ nodeId: 'node-1', leaderId: expect.stringMatching(/^node-\d$/) })
    const status = async (method: string, path: string): Promise<number> => (await fetch(`${url}/servers/${path}`, { method })).status
    expect([await status('DELETE', 'node-9'), await status('PUT', 'node-9')]).toEqual([404, 404])
    expect([await status('PUT', `node-9?addr=${example.nodes[1].raft}`), await status('PUT', 'node-9?addr=nonsense')]).toEqual([400, 400])
  })

  it('answers the requests of the README', async () => {
    const [apply, show, change] = await example.readmeRequests()
    expect(await example.shell(apply).ended).toMatch(/{"index":\d+}.*"umbrella"/)
    const shown = await example.shell(show).ended
    expect(shown.match(/"voter":true/g)).toHaveLength(3)
    expect(shown.match(/(?<="id":")[^"]+/g)?.sort()).toEqual(['node-1', 'node-2', 'node-3'])
    expect(shown).toMatch(/^raft_leadership_changes [1-9]/m)
    expect(shown).toMatch(/^raft_log_size_bytes [1-9]/m)
    expect(shown).toMatch(/^raft_apply_latency_count 1$/m)
    const [removed, added] = (await example.shell(change).ended).replace('}{', '}\n{').split('\n')
    expect(removed.match(/"id"/g)).toHaveLength(2)
    expect(added.match(/"id"/g)).toHaveLength(3)
    // It gets its vote when it has caught up.
    await vi.waitFor(async () => {
      const { servers } = await get<{ servers: Array<{ voter: boolean }> }>(`${example.nodes[0].url}/servers`)
      expect(servers.map(({ voter }) => voter)).toEqual([true, true, true])
    }, { timeout: 60_000, interval: 50 })
  })

  it('loses no acknowledged mutation when the leader is killed', async () => {
    const nodes = example.nodes
    const leaders = await Promise.all(nodes.map(async ({ url }) => (await get<{ isLeader: boolean }>(`${url}/stats`)).isLeader))
    const { writes, back } = await example.killDuringWrites(nodes[leaders.indexOf(true)], async (url, slug, name) => {
      return await post(`${url}/apply`, { type: 'tenant.put', payload: { slug, name } })
    })
    await back
    for (const { url } of nodes) {
      const { tenants } = await get<{ tenants: Array<{ slug: string, name: string }> }>(`${url}/tenants`)
      expect(writes.compare(tenants.filter(({ slug }) => slug.startsWith('load-')).map(({ slug, name }) => [slug, name]))).toEqual([])
    }
  })

  it('stops at Ctrl-C', async () => { expect(await example.stop()).toBe(0) })
})
