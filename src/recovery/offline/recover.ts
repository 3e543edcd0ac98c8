import { resolve } from 'node:path'
import { hex } from '../../base/bytes.js'
import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { shell } from '../../base/shell.js'
import { ConflictError, StoreCorruptError } from '../../errors.js'
import { policyOf } from '../../access/policy-edits.js'
import { storedAddresses } from '../../mesh/peers/address-book.js'
import { makeConfiguration } from '../../raft/configuration.js'
import { isQuorum } from '../../raft/quorum.js'
import { copyDataDirectory, CopyOnWriteStore } from '../../storage/index.js'
import { peerOf } from '../../wire/index.js'
import { identityOf, openExistingStore } from './node-identity.js'
import { countedMs } from '../restore/counted-time.js'
import { foundFromCopy, lastEntry } from '../restore/from-copy.js'
import { highestRevision, openStoredGroup } from '../restore/stored-group.js'
import { readRecoveryMark } from '../restore/recovery-mark.js'
import { newIdentity } from '../restore/restored-group.js'
import { askMembers } from './ask-members.js'
import { dataPath } from '../../storage/directory/data-path.js'
import type { StoredGroup } from '../restore/stored-group.js'
import type { KeyRing } from '../../crypto/index.js'
import type { NodeStore, OrderedStore } from '../../storage/index.js'
import type { AbortOptions } from '../../base/async/signals.js'

export interface RecoverOptions extends AbortOptions {
  /** Data directory of the node that survived. The node must be stopped. */
  readonly dataDir: string
  readonly namespace: string
  readonly keys?: KeyRing | undefined
  /** Whether the time since the last entry counts for ttls and delays. Default true. */
  readonly countTime?: boolean | undefined
  /** Gets what is known before anything is changed. Nothing happens unless it resolves with true. */
  readonly confirm: (facts: RecoveryFacts) => Promise<boolean>
}

/** Facts that a person must know before replacing a group. */
export interface RecoveryFacts {
  /** Cluster id of the group that has lost its quorum, in hex. */
  readonly clusterId: string
  /** Peer ids of the voters. */
  readonly voters: readonly string[]
  /** Voters besides this node that responded. */
  readonly reached: readonly string[]
  /** The last entry of this node's log. Writes after it are lost. */
  readonly lastIndex: number
  /** When that entry was written, by the clock of the leader at that time. */
  readonly lastWrite: Date
  /** The time since then that would count for ttls and delays, in ms. */
  readonly countedMs: number
  /** The role of this node by its own disk. The group may have changed it since. */
  readonly role: 'voter' | 'learner' | 'none'
  /** Whether the group has the command set with which it gives way also if it has a leader again, and this node has no vote. */
  readonly decidesTogether: boolean
}

/** The group that has replaced the old one. */
export interface Recovered {
  readonly clusterId: string
  /** Copy of the data directory as it was before. */
  readonly copy: string
  /** The time since the last entry that has counted for ttls and delays, in ms. */
  readonly countedMs: number
}

/**
 * Makes a new group from the data of one member, after the group has lost its quorum for good. The node is its only member. The others set
 * their old data aside and join when they meet it, unless their group was working meanwhile: see `hasGoneOn` and `verdictOn`. At its
 * first start, the node asks for the old group once more: see `checkRecovery`.
 *
 * The new group has everything that is in this node's log, also writes that were not acknowledged. It lacks writes that only lost members
 * had. It keeps the rules about who may join, read and write. Revisions go on far above the old ones, so that no fencing token is used
 * twice.
 *
 * @returns undefined if `confirm` did not agree
 * @throws StoreInUseError if the node is running; ConflictError if enough voters respond for the group to go on; the errors of
 * `openStoredGroup`
 */
export async function recoverGroup (options: RecoverOptions): Promise<Recovered | undefined> {
  const { namespace, keys, confirm, countTime, signal } = options
  const dataDir = dataPath(options.dataDir)
  const facts = await inspectForRecovery(options).catch((error: unknown) => {
    if (!(error instanceof StoreCorruptError)) throw error
    throw new StoreCorruptError(`${error.message}. Recover the group on another node, or restore a backup`, { cause: error })
  })
  if (!await confirm(facts)) return undefined
  // Voters may have come back while the person decided.
  await withGroup(options, async (store, group) => await checkLost(options, store, group))
  signal?.throwIfAborted()
  const copy = `${resolve(dataDir)}.before-recovery-${new Date().toISOString().replaceAll(':', '-')}`
  await copyDataDirectory(dataDir, copy)
  await using store = await openExistingStore(dataDir)
  const group = await openStoredGroup(store.store, namespace, keys)
  try {
    if (hex(clusterIdOf(group)) !== facts.clusterId) {
      throw new ConflictError(`${namespace} has changed on ${dataDir} meanwhile: begin again`)
    }
    const identity = newIdentity()
    const founding = { store: store.store, self: await identityOf(store), identity, now: Date.now(), countTime }
    return { clusterId: hex(identity.clusterId), copy, countedMs: await foundFromCopy(founding, group, clusterIdOf(group)) }
  } finally {
    await group.storage.close()
  }
}

/** Opens the group on a view that keeps its writes in memory, and closes it after `use`. */
async function withGroup<T> (
  { dataDir, namespace, keys, signal }: RecoverOptions, use: (store: NodeStore, group: StoredGroup, view: OrderedStore) => Promise<T>
): Promise<T> {
  await using store = await openExistingStore(dataDir, { signal, keepFormat: true })
  const view = new CopyOnWriteStore(store.store)
  const group = await openStoredGroup(view, namespace, keys)
  try {
    return await use(store, group, view)
  } finally {
    await group.storage.close()
  }
}

async function inspectForRecovery (options: RecoverOptions): Promise<RecoveryFacts> {
  return await withGroup(options, async (store, group, view) => {
    const facts = await checkLost(options, store, group)
    // This scrubs the rows. The operator must learn of damage before confirming, and choose another node.
    if (group.isKv) await highestRevision(view, group)
    const last = await lastEntry(group)
    const self = await identityOf(store)
    const { configuration = makeConfiguration([]) } = group.initial.configurations.at(-1) ?? {}
    const role = facts.voters.includes(self) ? 'voter' : configuration.learners.map(peerOf).includes(self) ? 'learner' : 'none'
    const decidesTogether = commandSetOf(configuration) >= NEEDED_SETS.recoveryVerdicts
    const counted = group.isKv ? countedMs({ countTime: options.countTime, now: Date.now() }, last.time) : 0
    return { ...facts, lastIndex: last.index, lastWrite: new Date(last.time), countedMs: counted, role, decidesTogether }
  })
}

/** @throws ConflictError if the group can go on, or was recovered already */
async function checkLost (
  { namespace, keys, signal }: RecoverOptions, store: NodeStore, group: StoredGroup
): Promise<Pick<RecoveryFacts, 'clusterId' | 'voters' | 'reached'>> {
  const clusterId = hex(clusterIdOf(group))
  if (await readRecoveryMark(group.storage) !== undefined) {
    throw new ConflictError(`${namespace} was recovered on this node already, and has not served since: start the node. If it refuses, ` +
      "the old group has worked again and has newer data. Recover one of that group's nodes. To insist on the recovered group instead, " +
      shell`start this node once with --cluster ${clusterId}, or with the option clusterId`)
  }
  const self = await identityOf(store)
  const { configuration = makeConfiguration([]) } = group.initial.configurations.at(-1) ?? {}
  const { voters: current, outgoing, learners } = configuration
  const voters = [...new Set([...current, ...outgoing].map(peerOf))]
  const known = await storedAddresses(store.store)
  const others = [...voters, ...learners.map(peerOf)].filter(peer => peer !== self)
  const members = new Map(others.map(peer => [peer, known.get(peer) ?? []]))
  const { reports, untold } = await askMembers({ namespace, keys, members, signal })
  const { declines = [] } = policyOf(configuration).merge ?? {}
  const recovered = reports.find(report => report.replaced.includes(clusterId) && !declines.includes(report.clusterId))
  if (recovered !== undefined) {
    throw new ConflictError(`${namespace} was recovered already, as cluster ${recovered.clusterId}: ` +
      'start this node, and it joins that group. If its own group has gone on since then, it stays instead. To keep that work, ' +
      'stop the nodes of the other group, and recover again')
  }
  const running = reports.filter(report => report.clusterId === clusterId)
  const runs = (peer: string): boolean => running.some(report => report.peer === peer)
  const reached = voters.filter(peer => peer !== self && runs(peer))
  const areEnough = (peers: readonly string[]): boolean => isQuorum({ voters: current, outgoing }, id => peers.includes(peerOf(id)))
  const present = [self, ...reached]
  if (areEnough(present)) {
    const count = voters.filter(peer => present.includes(peer)).length
    throw new ConflictError(`${namespace} is not lost: with this node, ${count} of its ${voters.length} voters are there. ` +
      'Start this node, and the group goes on')
  }
  const later = running.find(report => 2 * report.voters.filter(runs).length > report.voters.length)?.voters
  if (later !== undefined) {
    throw new ConflictError(`${namespace} is not lost: it has other voters now, and ${later.filter(runs).length} of these ` +
      `${later.length} respond. This disk is outdated: start this node, and it catches up`)
  }
  if (areEnough([...present, ...untold.keys()])) {
    const reasons = voters.filter(peer => untold.has(peer)).map(peer => `${peer}: ${untold.get(peer)}`).join('; ')
    throw new ConflictError(`${namespace} may not be lost: enough of its voters run, but some do not say which group they are in ` +
      `(${reasons}). Start this node with the keys of the group. If the group does not go on, stop those nodes and recover again`)
  }
  return { clusterId, voters, reached }
}

const clusterIdOf = ({ storage }: StoredGroup): Uint8Array => storage.identity?.clusterId as Uint8Array
