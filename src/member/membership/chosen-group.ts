import { fromString } from 'uint8arrays/from-string'
import { ForeignClusterError, InvalidArgumentError } from '../../errors.js'
import { hex } from '../../base/bytes.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'

export interface ChosenGroupPorts {
  readonly options: Pick<ResolvedJoinOptions, 'binding' | 'clusterId' | 'keepsOtherGroup' | 'machine' | 'poolSettings'>
  readonly store: OrderedStore
  /** Wall-clock time, in ms. */
  readonly now: number
  readonly newId: () => string
  readonly reopen: () => Promise<GroupStorage>
  readonly warn: (message: string) => void
}

/** Stored with the data, and followed by the chosen id. The stored record has no other sign of this cause, so this text never changes. */
const REASON = 'this node was told to join cluster '
/** Name of the stored value of the option, if the node has moved to another group while it had that option. */
const OUTDATED = 'outdated-choice'

/**
 * Returns the storage of the group that an operator has chosen with the option `clusterId`. Data of another group is set aside, and this
 * node joins the chosen one as a new member. The id may be a mistake, so the choice can be taken back until that group has sent anything.
 */
export async function storageOfChosenGroup (stored: GroupStorage, ports: ChosenGroupPorts): Promise<GroupStorage> {
  const outdated = await stored.getStable(OUTDATED)
  if (outdated !== undefined && hex(outdated) === ports.options.clusterId) {
    ports.warn(outdatedChoice(stored))
    return stored
  }
  if (outdated !== undefined) await putOutdated(stored, ports.store, undefined)
  const storage = await switchGroup(stored, ports)
  const left = groupToReturnTo(storage, ports)
  if (left !== undefined && storage.identity !== undefined) {
    ports.warn(`${storage.namespace} has no data on this node until it has joined cluster ${hex(storage.identity.clusterId)}, which the ` +
      `option clusterId (--cluster) has chosen. Its earlier data is set aside. To get it back instead, start with the cluster id ${left}`)
  }
  return storage
}

/**
 * Call it with the storage of a new membership. If a merge or recovery has moved this node out of the chosen group, the option must not
 * make it leave the new one at the next start.
 */
export async function noteOutdatedChoice (
  storage: GroupStorage, ports: Pick<ChosenGroupPorts, 'options' | 'store' | 'warn'>
): Promise<void> {
  const [{ identity }, { options, options: { clusterId } }] = [storage, ports]
  if (clusterId === undefined || isOfPool(options) || identity === undefined || hex(identity.clusterId) === clusterId) return
  await putOutdated(storage, ports.store, fromString(clusterId, 'base16'))
  ports.warn(outdatedChoice(storage))
}

async function putOutdated (storage: GroupStorage, store: OrderedStore, clusterId: Uint8Array | undefined): Promise<void> {
  const ops: StoreOp[] = []
  storage.putStable(ops, OUTDATED, clusterId)
  await store.batch(ops, { sync: true })
}

function outdatedChoice ({ namespace }: GroupStorage): string {
  return `${namespace} ignores the option clusterId (--cluster), because this node has since moved to a group that took over the chosen ` +
    'one. Remove the option. After one start without it, the same id has its effect again'
}

/** Returns the id of the group that this node has left for a chosen one, while it has nothing of that one. */
function groupToReturnTo ({ isEmpty, setAsideData }: GroupStorage, { options }: ChosenGroupPorts): string | undefined {
  const last = setAsideData.at(0)
  return isEmpty && !isOfPool(options) && last?.reason.startsWith(REASON) === true ? last.clusterId : undefined
}

/** Returns whether a pool has chosen the cluster id, and not an operator. */
export function isOfPool ({ binding, poolSettings }: Pick<ResolvedJoinOptions, 'binding' | 'poolSettings'>): boolean {
  return binding !== undefined || poolSettings !== undefined
}

async function switchGroup (storage: GroupStorage, ports: ChosenGroupPorts): Promise<GroupStorage> {
  const { options: { clusterId, keepsOtherGroup, machine }, now, newId, reopen } = ports
  const { identity } = storage
  if (clusterId === undefined || (identity !== undefined && hex(identity.clusterId) === clusterId)) return storage
  const rejoin = fromString(clusterId, 'base16')
  if (identity === undefined) {
    await storage.create({ clusterId: rejoin, incarnation: newId() })
    return storage
  }
  if (keepsOtherGroup === true) {
    throw new ForeignClusterError(`This node has ${storage.namespace} as cluster ${hex(identity.clusterId)}, not as ${clusterId}`)
  }
  if (machine?.reset === undefined && (await machine?.appliedIndex?.() ?? 0) > 0) {
    throw new InvalidArgumentError(`The state machine of ${storage.namespace} keeps the state of cluster ${hex(identity.clusterId)} and ` +
      `has no reset(): give it one, or clear that state, to join cluster ${clusterId}`)
  }
  await machine?.reset?.()
  const hadData = !storage.isEmpty || storage.setAsideData.length > 0
  if (hadData && groupToReturnTo(storage, ports) === undefined) {
    await storage.setAside({ reason: REASON + clusterId, at: now, rejoin })
    await storage.close()
  } else await storage.abandon(rejoin)
  return await reopen()
}
