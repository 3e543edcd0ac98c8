import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { execute, parseCommand } from '../../src/cli/args.js'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { InvalidArgumentError, NotAuthorizedError, QuotaExceededError } from '../../src/index.js'
import { HttpCaller } from '../support/http-caller.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Parsed } from '../../src/cli/command.js'
import type { Client, Cluster, QuotaOptions } from '../../src/index.js'

const NS = '/raft/tenant'
const SECRET = 'the secret of the gateway in this test'

let nodes: LocalNodes
let cluster: Cluster
/** A client with the role `write`. */
let client: Client

beforeAll(async () => {
  nodes = await LocalNodes.start(['member', 'outside'])
  const [member, outside] = nodes.all
  cluster = await member.join(NS, { preset: 'local', bootstrap: { mode: 'force' } })
  await cluster.setRole(outside.peerId, 'write')
  client = outside.client(NS, { peers: member.addresses() })
})
afterAll(async () => { await nodes[Symbol.asyncDispose]() })

async function startOver (limits: QuotaOptions): Promise<void> {
  await cluster.deleteRange({ all: true })
  await cluster.setQuota(limits)
}

describe('a quota', () => {
  it('is absent by default, and counts the data from before it', async () => {
    expect([await client.quota(), cluster.stats().quota]).toEqual([{ limits: {}, counting: false }, undefined])
    await cluster.batch(Array.from({ length: 1_000 }, (_, i) => ({ type: 'set', key: `k${1_000 + i}`, value: '12345' })))
    await cluster.setQuota({ bytes: '1MiB' })
    await client.set('z', '1')
    const counted = { limits: { bytes: 1 << 20 }, usage: { bytes: 10_002, keys: 1_001 }, counting: false }
    await expect.poll(async () => await client.quota()).toEqual(counted)
    // A node in a child process reports its figures a moment later.
    await expect.poll(() => cluster.stats().quota).toEqual(counted)
  })

  it('refuses members, clients and sessions, and in a bundle only the writes that are too large', async () => {
    await startOver({ bytes: 100 })
    await using session = await client.session()
    for (const handle of [cluster, client, session]) {
      const error = await handle.set('key', 'v'.repeat(98)).catch((error: unknown) => error)
      expect(error).toBeInstanceOf(QuotaExceededError)
      expect(error).toMatchObject({ outcome: 'refused', message: expect.stringContaining(`${NS} uses 0 of its 100 bytes, and this write needs 101 more`) })
      const results = await Promise.allSettled([1, 200, 1, 200].map(async (size, i) => await handle.set(`k${i}`, 'v'.repeat(size))))
      expect(results.map(one => one.status === 'rejected' ? (one.reason as Error).name : 'done')).toEqual(['done', 'QuotaExceededError', 'done', 'QuotaExceededError'])
      expect((await handle.deleteRange({ all: true })).deleted).toBe(2)
    }
    await expect(client.queue('q').push('v'.repeat(100))).rejects.toThrow(QuotaExceededError)
    await cluster.setQuota({ keys: 0 })
    await expect(client.lock('l')).rejects.toThrow(QuotaExceededError)
  })

  it('is changed only by an admin, and only to valid limits', async () => {
    await startOver({ keys: 1 })
    await expect(client.setQuota({})).rejects.toThrow(NotAuthorizedError)
    await client.deleteRange({ from: '\0' })
    for (const wrong of [undefined, null, 5, { bytes: -1 }, { bytes: 'much' }, { keys: 1.5 }, { size: 1 }, { keys: undefined }, { bytes: undefined, keys: 2 }]) {
      await expect(cluster.setQuota(wrong as QuotaOptions)).rejects.toThrow(InvalidArgumentError)
    }
    for (const handle of [cluster, client]) expect((await handle.quota()).limits).toStrictEqual({ keys: 1 })
  })

  it('stops an access token for one prefix, which can still delete', async () => {
    await startOver({})
    const server = await serveHttp(nodes.all[0], { secret: SECRET })
    try {
      const http = new HttpCaller(() => [server.url], SECRET)
      expect(await http.status('/v1/quota', { method: 'PUT', body: {} })).toBe(400)
      expect(await http.status('/v1/quota', { method: 'PUT', body: { bytes: '256KiB' } })).toBe(204)
      const roles = [{ role: 'write', prefix: 'anna/' }]
      const token = (await http.json('/v1/tokens', { method: 'POST', body: { label: 'anna', roles } }))['token'] as string
      const write = async (key: string): Promise<Response> => await http.call(`/v1/kv/anna/${key}`, { method: 'PUT', body: 'v'.repeat(100_000), token })
      expect([(await write('1')).ok, (await write('2')).ok]).toEqual([true, true])
      const refused = await write('3')
      expect([refused.status, await refused.json()]).toMatchObject([507, { error: { name: 'QuotaExceededError', outcome: 'refused' } }])
      expect(await http.status('/v1/quota', { method: 'DELETE', token })).toBe(403)
      expect(await http.json('/v1/quota', { token })).toEqual({ limits: { bytes: 262_144 }, usage: { bytes: 200_012, keys: 2 }, counting: false })
      await expect.poll(async () => await (await http.call('/metrics')).text()).toContain(`raft_usage_bytes{namespace="${NS}"} 200012\n`)
      expect((await http.call('/v1/kv/anna/1', { method: 'DELETE', token })).ok).toBe(true)
      expect((await write('3')).ok).toBe(true)
    } finally {
      await server.close()
    }
  })

  it('is shown and changed by raftmesh quota, which keeps a limit that it does not name', async () => {
    await startOver({ keys: 7 })
    const run = async (...args: string[]): Promise<string> => {
      const lines: string[] = []
      const output = { out: (line: string) => { lines.push(line) }, err: (line: string) => { lines.push(line) } }
      await execute(parseCommand(['quota', NS, '--data', `${nodes.directory}/member`, ...args], {}) as Parsed, { signal: AbortSignal.timeout(30_000), output })
      return lines.join('; ').replaceAll(/ +/g, ' ')
    }
    expect(await run('--bytes', '1KiB')).toBe('bytes 0 of 1024; keys 0 of 7')
    expect(await run('--bytes', 'none', '--keys', 'none')).toBe('quota none')
    await expect(run('--bytes', 'much')).rejects.toThrow('--bytes must be')
  })
})
