import { setTimeout as pause } from 'node:timers/promises'
import { fill, smallValue, timeCalls, timeFollowerCalls, writeLargeValues } from '../support/distant-load.js'
import { base64, EtcdGateway, etcdKind } from './etcd-system.js'
import { ServerCluster } from './server-cluster.js'
import { presets } from '../../src/index.js'
import type { DelayingProxy } from '../../integration/support/delaying-proxy.js'
import type { CallTimes } from '../support/distant-load.js'
import type { DistantGroup, Place } from './distant-group.js'
import type { PeerProgram } from './peers.js'
import type { ServerPlan } from './server-cluster.js'

const portOf = (address: string): number => Number(address.split(':')[1])

/** Starts three members that reach each other through the proxy, with the timeouts of the preset `global`. */
async function startMembers (proxy: DelayingProxy, program: PeerProgram): Promise<ServerCluster> {
  const peerPorts: number[] = []
  const proxied = await Promise.all([0, 1, 2].map(async i => `127.0.0.1:${await proxy.forward(() => peerPorts[i])}`))
  const announced = ({ peer }: ServerPlan, i: number): string => {
    peerPorts[i] = portOf(peer)
    return proxied[i]
  }
  return await ServerCluster.start(etcdKind(program, presets.global, { announced }))
}

/** All locks share one lease, as with a session of etcd's own client. */
export async function timeFollowerOfEtcd (proxy: DelayingProxy, program: PeerProgram, rounds: number): Promise<CallTimes> {
  await using cluster = await startMembers(proxy, program)
  const gateway = new EtcdGateway(program)
  const leader = await cluster.leader()
  const [follower, other] = cluster.members.filter(member => member !== leader)
  const writeAt = (member: typeof leader, key: string) => async (): Promise<unknown> =>
    await gateway.post(member, 'kv/put', { key: base64(key), value: base64(smallValue()) })
  const { ID: lease } = await gateway.post<{ ID: string }>(follower, 'lease/grant', { TTL: 600 })
  return await timeFollowerCalls({
    write: writeAt(follower, 'small'),
    read: async () => await gateway.post(follower, 'kv/range', { key: base64('small') }),
    lockAndRelease: async () => {
      const { key } = await gateway.post<{ key: string }>(follower, 'lock/lock', { name: base64('bench'), lease })
      await gateway.post(follower, 'lock/unlock', { key })
    }
  }, [writeAt(leader, 'other'), writeAt(other, 'other')], rounds)
}

/** All calls go through etcd's JSON gateway, and those of the client to the leader. */
export async function startDistantEtcd (proxy: DelayingProxy, program: PeerProgram): Promise<DistantGroup> {
  const cluster = await startMembers(proxy, program)
  const gateway = new EtcdGateway(program)
  const leader = await cluster.leader()
  const [follower] = cluster.members.filter(member => member !== leader)
  const addresses = { leader, follower, client: { ...leader, client: `127.0.0.1:${await proxy.forward(() => portOf(leader.client))}` } }
  const putAt = (place: Place) => async (key: string, value: Uint8Array): Promise<unknown> =>
    await gateway.post(addresses[place], 'kv/put', { key: base64(key), value: base64(value) })
  return {
    timeCalls: async (place, rounds) => {
      const address = addresses[place]
      const { ID: lease } = await gateway.post<{ ID: string }>(address, 'lease/grant', { TTL: 600 })
      return await timeCalls(rounds, async time => {
        await time('write', async () => await putAt(place)('small', smallValue()))
        await time('read', async () => await gateway.post(address, 'kv/range', { key: base64('small') }))
        const { key } = await time('lock', async () => await gateway.post<{ key: string }>(address, 'lock/lock', { name: base64('bench'), lease }))
        await time('release', async () => await gateway.post(address, 'lock/unlock', { key }))
      })
    },
    writeLargeValues: async (place, options) => await writeLargeValues(putAt(place), options),
    killFollower: async () => { await follower.process.kill() },
    fill: async options => { await fill(putAt('leader'), options) },
    catchUp: async mark => {
      follower.process.restart()
      const request = { key: base64(mark), serializable: true }
      while ((await gateway.ask<{ kvs?: unknown }>(follower, 'kv/range', request))?.kvs === undefined) {
        if (!follower.process.running) throw new Error(`${follower.process.name} has ended\n${follower.process.output}`)
        await pause(20)
      }
      // etcd keeps at least 5,000 entries for its followers.
      return 'log'
    },
    [Symbol.asyncDispose]: async () => { await cluster[Symbol.asyncDispose]() }
  }
}
