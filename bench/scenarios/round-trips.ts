/** Counts the round trips of calls on a follower, among three members that are 100 ms apart. */
import { DelayingProxy } from '../../integration/support/delaying-proxy.js'
import { table } from '../../test/support/table.js'
import { timeFollowerOfEtcd } from '../systems/distant-etcd.js'
import { timeFollowerOfRaftmesh } from '../systems/follower-raftmesh.js'
import { findEtcdServer } from '../systems/peers.js'
import { FOLLOWER_CALLS } from '../support/distant-load.js'
import type { CallTimes } from '../support/distant-load.js'
import type { BenchOptions } from '../support/options.js'

export const ROUND_TRIP_MS = 100
/** A single call is short, so each round of the option `rounds` has this many. */
const CALLS_PER_ROUND = 3

export interface RoundTripsResult { readonly system: string, readonly times: CallTimes }

export async function compareRoundTrips (options: BenchOptions, say: (text: string) => void): Promise<RoundTripsResult[]> {
  const rounds = options.rounds * CALLS_PER_ROUND
  await using proxy = new DelayingProxy(ROUND_TRIP_MS)
  say('raftmesh: round trips on a follower')
  const { handle, http } = await timeFollowerOfRaftmesh(proxy, rounds)
  const results = [{ system: 'raftmesh', times: handle }, { system: 'raftmesh over HTTP', times: http }]
  const etcd = options.peers.includes('etcd') ? findEtcdServer(say) : undefined
  if (etcd === undefined) return results
  say('etcd: round trips on a follower')
  return [...results, { system: `etcd ${etcd.version}`, times: await timeFollowerOfEtcd(proxy, etcd, rounds) }]
}

export function roundTripsTable (results: readonly RoundTripsResult[]): string {
  const cell = (ms: number | undefined): string => ms === undefined ? '–' : `${(ms / ROUND_TRIP_MS).toFixed(1)} (${ms.toFixed(0)} ms)`
  return table(['', ...results.map(({ system }) => system)], FOLLOWER_CALLS.map(call => [call, ...results.map(({ times }) => cell(times[call]))]))
}
