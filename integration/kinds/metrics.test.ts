/** The port that has only the metrics of a node. */
import { describe, expect, it, vi } from 'vitest'
import { generateEncryptionKey, InvalidArgumentError, UnavailableError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { HttpCaller } from '../support/http-caller.js'
import { ALONE, Nodes, SECRET, WAIT } from './kinds.js'

describe.each(KINDS)('the port for metrics of %s', kind => {
  it('shows all namespaces and pools, also with a key or without a leader, and no data', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const { url } = await node.serveHttp({ metricsOnly: true })
    const encryptionKey = generateEncryptionKey()
    await (await node.join('/raft/shop', { ...ALONE, encryptionKey })).set('private-key', 'private-value')
    await node.join('/raft/lost', { bootstrap: { mode: 'join' } })
    await (await node.pool('/raft/tenants', { replicas: 1, directory: ALONE, encryptionKey })).open('anna')
    await vi.waitFor(async () => {
      const text = await (await fetch(`${url}/metrics`)).text()
      expect(text.match(/^raft_(has_leader|pool_up).*/mg)).toEqual([
        'raft_has_leader{namespace="/raft/lost"} 0', 'raft_has_leader{namespace="/raft/shop"} 1',
        'raft_has_leader{namespace="/raft/tenants"} 1', 'raft_has_leader{namespace="/raft/tenants/anna"} 1',
        'raft_pool_up{pool="/raft/tenants"} 1'
      ])
      expect(text).not.toContain('private-')
    }, WAIT)
    for (const path of ['/', '/v1/status', '/v1/kv/private-key?ns=/raft/shop']) expect((await fetch(url + path)).status).toBe(404)
    expect((await fetch(`${url}/metrics`, { method: 'PUT' })).status).toBe(405)

    await node.stop()
    await expect(fetch(`${url}/metrics`)).rejects.toThrow('fetch failed')
    await expect(node.serveHttp({ metricsOnly: true })).rejects.toThrow(UnavailableError)
  })

  it('has a secret that opens nothing else, and refuses wrong options', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const secret = 'only for the metrics of this node'
    const [{ url }, api] = [await node.serveHttp({ metricsOnly: true, secret }), await node.serveHttp({ secret: SECRET })]
    const status = async (at: string, bearer: string): Promise<number> => await new HttpCaller(() => [at], bearer).status('/metrics')
    expect([await status(url, secret), await status(url, SECRET), await status(api.url, secret)]).toEqual([200, 401, 401])
    expect((await fetch(`${url}/metrics`)).status).toBe(401)

    const taken = Number(new URL(url).port)
    for (const wrong of [{ metricsOnly: 'true' }, { secret: '' }, { host: '' }, { port: -1 }, { port: taken }, { namespaces: [] }]) {
      await expect(node.serveHttp({ metricsOnly: true, ...wrong } as never), JSON.stringify(wrong)).rejects.toThrow(InvalidArgumentError)
    }
  })
})
