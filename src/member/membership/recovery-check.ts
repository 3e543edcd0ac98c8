import { setMaxListeners } from 'node:events'
import { ConflictError } from '../../errors.js'
import { pause } from '../../base/async/signals.js'
import { hex } from '../../base/bytes.js'
import { groupAtWork } from '../../recovery/lineage/recovery.js'
import { ClaimWitnesses } from '../../requests/protocol/witnesses.js'
import { deleteRecoveryMark, putRecoveryMark } from '../../recovery/restore/recovery-mark.js'
import type { NamespacePeers } from './namespace-peers.js'
import type { NodeContext } from '../context/node-context.js'
import type { RecoveryMark } from '../../recovery/restore/recovery-mark.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Witness } from '../../recovery/lineage/facts.js'
import type { GroupIdentity, GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'

/** How long a recovered node asks for the old group, and the pause between two questions to a peer, in ms. */
const ASK_MS = 4_000
const ROUND_MS = 250
/** Maximum number of peers that are asked. Anybody can name any number of voters. */
const MAX_ASKED = 64

export interface RecoveryCheckPorts {
  readonly node: Pick<NodeContext, 'clock' | 'port' | 'self' | 'store'>
  readonly options: Pick<ResolvedJoinOptions, 'binding' | 'clusterId'>
  readonly peers: Pick<NamespacePeers, 'candidates' | 'start'>
  readonly signal: AbortSignal
}

/**
 * Decides whether a recovered group may serve for the first time. The old group may have come back since the recovery. Until this has
 * resolved, no peer may learn of the recovered group, or the old one could retire into a node that refuses.
 *
 * @throws ConflictError if another group is at work, or was at an earlier start, and the options do not insist on the recovered group
 */
export async function checkRecovery (storage: GroupStorage, mark: RecoveryMark, ports: RecoveryCheckPorts): Promise<void> {
  const { node, options: { binding, clusterId } } = ports
  const identity = storage.identity as GroupIdentity
  const own = hex(identity.clusterId)
  const insists = (clusterId ?? binding?.id) === own
  const working = insists ? undefined : mark.working ?? await findGroupAtWork(storage.namespace, mark, ports)
  const ops: StoreOp[] = []
  if (working === undefined) deleteRecoveryMark(ops, storage)
  else putRecoveryMark(ops, storage, identity, { ...mark, working })
  await (node.store as OrderedStore).batch(ops, { sync: true })
  if (working === undefined) return
  const found = working === mark.from ? 'its old group at work' : `that cluster ${working} has taken over its old group`
  const risk = working === mark.from ? 'the old group then loses its later writes, or stays beside it' : 'there are two groups then'
  const option = binding === undefined ? 'clusterId (--cluster)' : 'directory.clusterId (--pool-cluster)'
  throw new ConflictError(`${storage.namespace} was recovered on this node, but the node has since found ${found}. So it does not serve ` +
    `the recovered data. To join the working group and set that data aside, start once with the option ${option} ${working}. ` +
    `To insist on the recovered group, start once with ${own} instead: ${risk}`)
}

/** Asks the former members, the peers that turn up meanwhile, and the voters that any of them names. */
async function findGroupAtWork (namespace: string, mark: RecoveryMark, ports: RecoveryCheckPorts): Promise<string | undefined> {
  const { node: { clock, port, self }, peers, signal } = ports
  const witnesses = new ClaimWitnesses({ namespace, clock, port })
  const answers = new Map<string, Witness>()
  const pending = new Set([self.toString()])
  const done = new AbortController()
  setMaxListeners(0, done.signal)
  const ask = async (peer: string): Promise<void> => {
    pending.add(peer)
    for (const witness of await witnesses.ask([peer], done.signal)) answers.set(peer, witness)
    pending.delete(peer)
  }
  // A question fails only when `done` aborts it.
  const asking: Array<Promise<unknown>> = []
  peers.start()
  try {
    // Rounds are counted, so that a process that is blocked at its start does not use up the time without asking.
    for (let round = 0; round < ASK_MS / ROUND_MS; round++) {
      const named = [...answers.values()].flatMap(({ voters }) => voters)
      const known = [...new Set([...mark.members, ...named, ...peers.candidates.candidates()])].slice(0, MAX_ASKED)
      asking.push(Promise.allSettled(known.filter(peer => !pending.has(peer)).map(ask)))
      await pause(clock, ROUND_MS, signal)
      const working = groupAtWork(mark.from, [...answers.values()], mark.declined)
      if (working !== undefined) return working
    }
    return undefined
  } finally {
    done.abort()
    await Promise.all(asking)
  }
}
