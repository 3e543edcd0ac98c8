import { setTimeout as pause } from 'node:timers/promises'
import { fill, timeCalls, writeLargeValues } from '../support/distant-load.js'
import { base64, etcdKind, post } from './etcd-system.js'
import { askServer, ServerCluster } from './server-cluster.js'
import { presets } from '../../src/index.js'
import type { DelayingProxy } from '../../integration/support/delaying-proxy.js'
import type { DistantGroup, Place } from './distant-group.js'
import type { PeerProgram } from './peers.js'

const portOf = (address: string): number => Number(address.split(':')[1])

/** Starts etcd with the timeouts of the preset `global`. All calls go through its JSON gateway, and those of the client to the leader. */
export async function startDistantEtcd (proxy: DelayingProxy, program: PeerProgram): Promise<DistantGroup> {
  const peerPorts: number[] = []
  const proxied = await Promise.all([0, 1, 2].map(async i => `127.0.0.1:${await proxy.forward(() => peerPorts[i])}`))
  const cluster = await ServerCluster.start(etcdKind(program, presets.global, ({ peer }, i) => {
    peerPorts[i] = portOf(peer)
    return proxied[i]
  }))
  const { leader } = await cluster.target()
  const [follower] = cluster.members.filter(({ client }) => client !== leader)
  const addresses = { leader, follower: follower.client, client: `127.0.0.1:${await proxy.forward(() => portOf(leader))}` }
  const putAt = (place: Place) => async (key: string, value: string | Uint8Array): Promise<unknown> =>
    await post(addresses[place], 'kv/put', { key: base64(key), value: base64(value) })
  return {
    timeCalls: async (place, rounds) => {
      const address = addresses[place]
      const { ID: lease } = await post<{ ID: string }>(address, 'lease/grant', { TTL: 600 })
      return await timeCalls(rounds, async time => {
        await time('write', async () => await putAt(place)('small', 'value'))
        await time('read', async () => await post(address, 'kv/range', { key: base64('small') }))
        const { key } = await time('lock', async () => await post<{ key: string }>(address, 'lock/lock', { name: base64('bench'), lease }))
        await time('release', async () => await post(address, 'lock/unlock', { key }))
      })
    },
    writeLargeValues: async (place, options) => await writeLargeValues(putAt(place), options),
    killFollower: async () => { await follower.process.kill() },
    fill: async options => { await fill(putAt('leader'), options) },
    catchUp: async mark => {
      follower.process.restart()
      const request = { method: 'POST', body: JSON.stringify({ key: base64(mark), serializable: true }) }
      while ((await askServer<{ kvs?: unknown }>(`http://${follower.client}/v3/kv/range`, request))?.kvs === undefined) {
        if (!follower.process.running) throw new Error(`${follower.process.name} has ended\n${follower.process.output}`)
        await pause(20)
      }
      // etcd keeps at least 5,000 entries for its followers.
      return 'log'
    },
    [Symbol.asyncDispose]: async () => { await cluster[Symbol.asyncDispose]() }
  }
}
