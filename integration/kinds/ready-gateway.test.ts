/** Once `/ready` passes, the gateway serves all that its node has joined. */
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { ServedNamespaces } from '../../src/addons/gateway/served-namespaces.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { HttpCaller } from '../support/http-caller.js'

// No time passes for a gateway's list of namespaces, as if the node joined in an instant.
beforeEach(() => {
  const { refresh } = ServedNamespaces.prototype
  const spy = vi.spyOn(ServedNamespaces.prototype, 'refresh').mockImplementation(function (this: ServedNamespaces) {
    const now = vi.spyOn(systemClock, 'now').mockReturnValue(0)
    try {
      refresh.call(this)
    } finally {
      now.mockRestore()
    }
  })
  return () => { spy.mockRestore() }
})

const [SHOP, MAIL, POOL] = ['/raft/shop', '/raft/mail', '/raft/pool']

/** Returns the response to a request that follows the first 200 of `/ready`. */
async function whenReady (http: HttpCaller, path: string, token?: string): Promise<[number, string]> {
  await vi.waitFor(async () => { expect(await http.status('/ready')).toBe(200) }, { ...WAIT, interval: 1 })
  const response = await http.call(path, token === undefined ? {} : { token })
  return [response.status, await response.text()]
}

describe.each(KINDS)('a gateway on a node of %s', kind => {
  it('serves keys, tokens and metrics as soon as it is ready after a restart', async () => {
    await using nodes = await Nodes.create()
    const first = await nodes.add(kind, 'a')
    await (await first.join(SHOP, ALONE)).set('k', 'kept')
    const { token } = await (await nodes.mount(first)).json('/v1/tokens', { method: 'POST', body: { label: 'a', roles: [{ role: 'read' }] } })
    await first.stop()

    const node = await nodes.add(kind, 'a')
    // Each has a gateway of its own, so that no request prepares the next.
    const gateways = await Promise.all([1, 2, 3].map(async () => await nodes.mount(node, { namespaces: [SHOP] })))
    const [responses] = await Promise.all([
      Promise.all([
        whenReady(gateways[0], '/v1/kv/k'), whenReady(gateways[1], '/v1/kv/k', token as string), whenReady(gateways[2], '/metrics')
      ]),
      node.join(SHOP)
    ])
    expect(responses).toEqual(['kept', 'kept', `raft_has_leader{namespace="${SHOP}"} 1`].map(text => [200, expect.stringContaining(text)]))
  })

  it('takes neither of two namespaces for the only one, and serves a new pool', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    await (await node.join(SHOP, ALONE)).set('k', 'of the shop')
    const [http, ofPool] = [await nodes.mount(node, { namespaces: [SHOP, MAIL] }), await nodes.mount(node, { namespaces: [], pools: [POOL] })]
    const mail = await node.join(MAIL, ALONE)
    expect(await whenReady(http, '/v1/kv/k')).toEqual([400, expect.stringContaining('The parameter ns is missing')])
    await mail.close()
    expect(await http.status('/v1/kv/k')).toBe(200)
    await node.pool(POOL, { replicas: 1, directory: ALONE })
    expect(await whenReady(ofPool, '/metrics')).toEqual([200, expect.stringContaining(`raft_has_leader{namespace="${POOL}"}`)])
  })
})
