import { listFirst } from '../../base/list-first.js'
import type { OtherGroup } from '../../api/api.js'

const MAX_NAMED = 3

/** Returns a message for people: which groups share the name of a namespace, and what to do about it. */
export function splitWarning (namespace: string, clusterId: string, otherGroups: readonly OtherGroup[]): string {
  const others = otherGroups.map(group => `cluster ${group.clusterId} (${peersText(group.peers)})`).join(', ')
  return `${otherGroups.length + 1} groups are named ${namespace}, and they share no data: this node is in cluster ${clusterId}, ` +
    `others are in ${others}. New groups without conflicting keys become one by themselves. Otherwise decide which group stays, ` +
    'and start each node of the other one again with the id of that group in the option clusterId (--cluster): ' +
    'it sets its data aside and joins. See docs/operating/two-groups.md'
}

function peersText (peers: readonly string[]): string {
  return `${peers.length === 1 ? 'peer' : 'peers'} ${listFirst(peers, MAX_NAMED)}`
}
