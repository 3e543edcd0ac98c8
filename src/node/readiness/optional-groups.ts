import { RaftMeshError, UnknownNamespaceError } from '../../errors.js'
import { nodeRequest } from '../../requests/protocol/requests.js'
import { faultTolerance } from '../../raft/quorum.js'
import { peerIdOf } from '../../wire/index.js'
import { ASK_MS, votersOf } from './voters.js'
import type { KnownPools } from '../pools/node-pools.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { NamespaceHost } from '../../member/namespace-host.js'

/** A peer runs a namespace or pool, runs `without` it, or is `down`, which includes every other failure. */
type Attendance = 'runs' | 'without' | 'down'

/** The groups and the pools that `safeToStop` does not judge, by their names. */
export interface Skipped {
  readonly groups: ReadonlySet<string>
  readonly pools: ReadonlySet<string>
  /** The groups that a voter runs without, and does not have on its disk either. The update that drops them deletes their data. */
  readonly vanishing: ReadonlySet<string>
}

/**
 * Finds the optional namespaces and pools that other nodes run without, because a rolling update adds or drops them. They cannot get their
 * voters back before that update goes on. A voter that is down may come back by itself, so it is still a reason against a stop.
 * A voter whose disk lacks the group counts as down, because no later version brings its copy back.
 */
export async function findSkipped (
  { exchange, port, pools }: Pick<NodeContext, 'exchange' | 'port'> & { pools: KnownPools },
  hosts: readonly NamespaceHost[]
): Promise<Skipped> {
  const skipped = { groups: new Set<string>(), pools: new Set<string>(), vanishing: new Set<string>() }
  const withGroup = hosts.filter(({ group }) => group !== undefined)

  /** Returns the answers for one group. A peer that fails becomes `down` in `answers` too, so that it costs only one timeout. */
  const checkDisks = async (host: NamespaceHost, answers: Map<string, Attendance>): Promise<Map<string, Attendance>> => {
    const checked = new Map(answers)
    await Promise.all(votersOf(host).filter(peer => answers.has(peer) && answers.get(peer) !== 'down').map(async peer => {
      const isStored = exchange.isStoredAt(peer, host.peers, { timeoutMs: ASK_MS })
      if (await attendanceOf(isStored) !== 'runs') answers.set(peer, 'down')
      else if (await isStored) return
      checked.set(peer, 'down')
      if (answers.get(peer) === 'without') skipped.vanishing.add(host.namespace)
    }))
    return checked
  }

  const judge = async (groups: readonly NamespaceHost[], ask: (peer: string) => Promise<unknown>): Promise<boolean> => {
    const others = [...new Set(groups.flatMap(({ peers }) => peers.members()))]
    const answers = new Map(await Promise.all(others.map(async peer => [peer, await attendanceOf(ask(peer))] as const)))
    let isIncomplete = false
    // One group at a time, because a pool may have thousands.
    for (const host of groups) {
      if (!host.peers.members().some(peer => answers.get(peer) === 'without')) continue
      const checked = await checkDisks(host, answers)
      if (lacksOnlyUpdatedVoters(votersOf(host), checked)) skipped.groups.add(host.namespace)
      isIncomplete ||= host.peers.members().some(peer => checked.get(peer) === 'without')
    }
    return isIncomplete
  }

  const ofNamespaces = withGroup
    .filter(({ options, namespace }) => options.isOptional && !pools.manages(namespace))
    .filter(({ cluster }) => (cluster.stats().faultTolerance ?? 0) < 1)
    .map(async host => await judge([host], async peer => await host.peers.request(peer, { members: {} }, undefined, ASK_MS)))
  // The question is about the pool, because a node that has just started has yet to open its copies.
  const ofPools = pools.all().filter(({ name }) => pools.hasOptional(name)).map(async ({ name }) => {
    const groups = withGroup.filter(({ namespace }) => pools.poolOf(namespace) === name)
    const question = nodeRequest(ASK_MS, { poolQuestion: { pool: name, probe: true } })
    const isIncomplete = await judge(groups, async peer => await port.request(peerIdOf(peer), question, { timeoutMs: ASK_MS }))
    if (isIncomplete || groups.length === 0) skipped.pools.add(name)
  })
  await Promise.all([...ofNamespaces, ...ofPools])
  return skipped
}

/** Returns whether a voter runs without the group, and the voters that are down would not keep this node from stopping by themselves. */
function lacksOnlyUpdatedVoters (voters: readonly string[], answers: ReadonlyMap<string, Attendance>): boolean {
  const isUp = (peer: string): boolean => answers.get(peer) !== 'down'
  return voters.some(peer => answers.get(peer) === 'without') && (voters.every(isUp) || faultTolerance(voters, isUp) >= 1)
}

async function attendanceOf (response: Promise<unknown>): Promise<Attendance> {
  try {
    await response
    return 'runs'
  } catch (error) {
    if (!(error instanceof RaftMeshError)) throw error
    return error instanceof UnknownNamespaceError ? 'without' : 'down'
  }
}
