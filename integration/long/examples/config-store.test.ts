import { describe, expect, it } from 'vitest'
import { get } from '../../../examples/shared/request.js'
import { seconds } from '../../../examples/shared/settings.js'
import { diff } from '../../../examples/config-store/diff.js'
import { bootstrapOf } from '../../../examples/config-store/projects.js'
import { create, example, useConfigStore } from './running-config-store.js'
import type { Stats } from './running-config-store.js'

useConfigStore()

describe('config-store', () => {
  it('refuses to overwrite a version that was not seen, and reloads a service', () => {
    expect(example.output).toContain('The service has loaded {"theme":{"color":"red"}}')
    expect(example.output).toContain('The service has loaded {"theme":{"color":"green"}}')
    expect(example.output).toMatch(/"color":"blue".*\n409 .*version mismatch: .*theme of project web-shop is at version 2, not 1/)
  })

  it('answers the requests of the README', async () => {
    const [watch, change, batch, fields, read, versions, monitor] = await example.readmeRequests()
    const follower = example.shell(watch)
    try {
      await follower.until('data: {"theme":{"color":"green"}}')
      expect(await example.shell(change).ended).toMatch(/"version":1}.*already exists, at version 1.*"version":2}/)
      await follower.until('data: {"theme":{"color":"green"},"limits":{"items":20}}')
      expect(await example.shell(batch).ended).toMatch(/"web-shop:banner","version":1}.*"web-shop:limits","version":3}/)
      await follower.until('data: {"theme":{"color":"green"},"banner":"Sale!"}')
    } finally {
      follower.kill()
    }
    expect(await example.shell(fields).ended).toMatch(/"proj-1:app-config","version":1}.*"version":2}.*"content":{"setting":"new"},"updatedByUserId":"user-1".*"schemaId":"schema-1".*"version":3}/)
    expect(await example.shell(read).ended).toMatch(/"content":"Sale!","updatedByUserId":"ann","updatedAt":"20.*"configs":\[{"key":"web-shop:banner".*"web-shop:theme"/)
    expect(await example.shell(versions).ended)
      .toMatch(/"version":3,.*"version":2,"content":{"items":20},"updatedByUserId":"bob".*"differences":\[{"path":"\/items","from":10,"to":20}\].*"key":"web-shop:theme","version":3}/)
    expect(await example.shell(monitor).ended).toMatch(/"node_id":"node3","state":"(Leader|Follower)".*"num_peers":3.*{"status":"ok"}[^]*raft_commit_index{namespace="\/raft\/config\/web-shop"} \d/)
  })

  it('tells clients where the leader is', async () => {
    const stats = await Promise.all(example.nodes.map(async ({ url }) => await get<Stats>(`${url}/stats?project=web-shop`)))
    const follower = example.nodes[stats.findIndex(({ state }) => state === 'Follower')]
    const change = JSON.stringify(create('redirected', 'once'))
    const request = { method: 'POST', body: change, headers: { 'Content-Type': 'application/json' } }
    const refused = await fetch(`${follower.url}/configs?redirect=true`, { ...request, redirect: 'manual' })
    expect([refused.status, refused.headers.get('location')]).toEqual([307, `${stats[0].leader}/configs?redirect=true`])
    expect((await fetch(`${follower.url}/configs?redirect=true`, request)).status).toBe(200)
  })

  it('stores and compares deep content, and refuses content that is too deep', async () => {
    const [{ url }] = example.nodes
    const send = async (fields: string, depth: number): Promise<Response> => await fetch(`${url}/configs`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: `{${fields}, "key": "proj-1:deep", "schemaId": "s", "updatedByUserId": "u", "content": ${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}}`
    })
    for (const depth of [2_001, 100_000]) {
      const refused = await send('"type": "CREATE_CONFIG"', depth)
      expect([refused.status, await refused.text()]).toEqual([400, expect.stringContaining('nests more than 2000')])
    }
    expect((await send('"type": "CREATE_CONFIG"', 2_000)).status).toBe(200)
    expect((await send('"type": "UPDATE_CONFIG", "expectedVersion": 1', 1_999)).status).toBe(200)
    expect(await get(`${url}/configs/proj-1:deep/diff?from=1&to=2`)).toMatchObject({ differences: [{ from: { a: 1 }, to: 1 }] })
    expect((await fetch(`${url}/configs?project=proj-1`)).status).toBe(200)
  })

  it('stops at Ctrl-C', async () => { expect(await example.stop()).toBe(0) })
})

describe('the founders of a project', () => {
  it('are any majority of the nodes in its record', () => {
    expect(bootstrapOf('a', '["a","b","c"]')).toMatchObject({ mode: 'expect', expect: 2 })
    expect(bootstrapOf('a', '["a","b"]')).toMatchObject({ mode: 'expect', expect: 2 })
    expect(bootstrapOf('d', '["a","b","c"]')).toEqual({ mode: 'join' })
  })

  it('are all nodes in a record of an earlier version', () => {
    expect(bootstrapOf('a', 'a,b,c')).toMatchObject({ mode: 'founders', founders: ['a', 'b', 'c'] })
  })
})

describe('a duration in a setting', () => {
  it('is a number of seconds, or has units', () => {
    expect(['1.5', '120s', '500ms', '1m30s'].map(text => seconds.parse(text))).toEqual([1.5, 120, 0.5, 90])
    for (const text of ['soon', '1 day', '5s3', '-1']) expect(seconds.safeParse(text).success).toBe(false)
  })
})

describe('diff', () => {
  it('names the fields that differ', () => {
    expect(diff({ a: 1, b: { c: 2, d: [1] } }, { b: { c: 3, d: [1] }, e: null })).toEqual([
      { path: '/a', from: 1, to: undefined }, { path: '/b/c', from: 2, to: 3 }, { path: '/e', from: undefined, to: null }
    ])
    expect(diff('a', { a: 1 })).toEqual([{ path: '', from: 'a', to: { a: 1 } }])
    expect(diff({ a: 1 }, { a: 1 })).toEqual([])
  })
})
