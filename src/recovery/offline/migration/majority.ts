import { hex } from '../../../base/bytes.js'
import { shell } from '../../../base/shell.js'
import { ConflictError } from '../../../errors.js'
import { isQuorum } from '../../../raft/quorum.js'
import { memberId, peerOf } from '../../../wire/index.js'
import type { MigrationReport, NamespaceMigration } from './report.js'
import type { Predecessor } from './types.js'

type Candidate = Pick<Predecessor, 'identity' | 'configuration' | 'lastTerm' | 'lastIndex'>

/**
 * Throws unless the node `self` could win an election with the votes of the reporting nodes. Raft then guarantees that its log has every
 * acknowledged entry.
 *
 * @throws ConflictError
 */
export function checkMajority (namespace: string, self: string, own: Candidate, reports: readonly MigrationReport[]): void {
  const refuse = (why: string): ConflictError => new ConflictError(`Cannot keep ${namespace} on this node: ${why}`)
  const { voters = [], outgoing = [] } = own.configuration ?? {}
  const all = new Set([...voters, ...outgoing])
  const present = new Set([memberId(self, own.identity.incarnation)])
  if (![...present].every(member => all.has(member))) throw refuse('it is not a voter. Keep it on a voter, and follow that group here')

  const ignored: string[] = []
  let newest = { peer: self, lastTerm: own.lastTerm, lastIndex: own.lastIndex }
  for (const { peer, namespaces } of reports.filter(({ peer }) => peer !== self)) {
    const found = namespaces.find(other => other.namespace === namespace)
    if (found?.successor !== undefined) {
      throw refuse(shell`${peer} has migrated it already. Use --follow ${namespace} --cluster ${found.successor} here`)
    }
    const group = found?.group
    if (group?.clusterId !== hex(own.identity.clusterId)) {
      ignored.push(`The report of ${peer} does not count, because ${whyNoGroup(found)}`)
      continue
    }
    const member = memberId(peer, group.incarnation)
    if (all.has(member)) present.add(member)
    else ignored.push(`The report of ${peer} does not count, because that node is not a voter with its present data`)
    const isNewer = (group.lastTerm - newest.lastTerm || group.lastIndex - newest.lastIndex) > 0
    // A voter that this log does not know yet can keep the namespace, too.
    if (isNewer && (all.has(member) || group.voters.includes(peer))) newest = { peer, ...group }
  }
  if (newest.peer !== self) {
    throw refuse(`its log ends at term ${own.lastTerm}, index ${own.lastIndex}, and that of ${newest.peer} at term ${newest.lastTerm}, ` +
      `index ${newest.lastIndex}. Keep it on that node, and follow that group here`)
  }

  if (isQuorum({ voters, outgoing }, member => present.has(member))) return
  const missing = [...all].filter(member => !present.has(member)).map(peerOf)
  throw refuse([
    `only the logs of ${present.size} of its ${all.size} voters are known, and another one may have acknowledged writes that they lack`,
    ...ignored,
    `Run "raftmesh migrate --data DIR --json > FILE" on more of the voters (${missing.join(', ')}), and pass each file with --report`
  ].join('. '))
}

function whyNoGroup (found: NamespaceMigration | undefined): string {
  if (found?.problem !== undefined) return 'that node could not read its data'
  if (found?.group === undefined) return 'that node has no data of the namespace'
  return `that node is in another cluster (${found.group.clusterId})`
}
