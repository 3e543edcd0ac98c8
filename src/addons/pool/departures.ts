import { MembershipError, UnavailableError } from '../../errors.js'
import { timeLimit } from '../../base/async/signals.js'
import { logInfo } from '../../base/log.js'
import { shell } from '../../base/shell.js'
import { assignmentsOf, NODES } from './directory.js'
import { progressOf, readShare, whyIndispensable } from './drain-progress.js'
import { loop } from './loop.js'
import { waitUntil } from './wait.js'
import type { PoolAdmin } from './admin.js'
import type { Directory, DirectoryRole } from './directory.js'
import type { DrainProgress, NodeShare } from './drain-progress.js'
import type { PoolPorts } from './ports.js'
import type { DirectoryMember } from './directory-member.js'
import type { Client } from '../../api/api.js'
import type { WhenReadyOptions } from '../../api/ready-options.js'
import type { Repeater } from '../../base/async/repeater.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** Key in a node's memory. It is set while the node's drain was begun by a stop, and ends with the next start. */
const STOP_DRAIN = 'stop-drain'
/** How long a stop waits for a drain that makes no progress, in ms. One copy may be large. */
const STALLED_MS = 120_000
/** How long a stop waits for a node that can take the copies, or for the directory, in ms. A new node serves before it is in the pool. */
const HOPELESS_MS = 10_000
/** Longest wait for the directory to forget a node that stops, in ms. */
const FORGET_MS = 3_000
/** Progress of a node that has not written its record yet. It must wait, because it gets copies once the record exists. */
const NOT_ENTERED = 'this node is still entering the pool, and can only be drained afterwards'

export interface DeparturesInit {
  readonly ports: PoolPorts
  readonly client: Client
  readonly directory: Directory
  readonly admin: PoolAdmin
  readonly member: DirectoryMember | undefined
}

/** Takes nodes out of a pool for good. Each way out drains the node first. */
export class Departures {
  readonly #undo: Repeater
  #hasLeft = false

  constructor (private readonly init: DeparturesInit) {
    this.#undo = loop(init.ports, `the return to ${init.directory.pool}`, async signal => await this.#endStopDrain(signal))
  }

  start (): void { if (this.init.member !== undefined) this.#undo.kick() }

  /** Has the directory forget a node that has left, so that it raises no alarm for being down. Call it after the presence has ended. */
  async stop (): Promise<void> {
    await this.#undo.stop()
    if (!this.#hasLeft) return
    const { ports: { self, clock, log }, client } = this.init
    await client.delete(NODES + self, { signal: timeLimit(clock, FORGET_MS) }).catch((error: Error) => {
      log('%s forgets this node only after repairAfter: %s', client.namespace, error.message)
    })
  }

  /** Returns how far the drain of a node is. */
  async progress (node: string, options: AbortOptions): Promise<DrainProgress> { return progressOf(await this.#share(node, options)) }

  /**
   * Begins the drain of a node that is to leave, unless it has begun, and returns how far it is. Nobody need wait for a node that is down.
   *
   * @throws MembershipError if no node can take over. The drain has not begun then
   */
  async step (peer: string, options: AbortOptions): Promise<DrainProgress> {
    const { admin, directory, member, ports: { self } } = this.init
    const share = await this.#share(peer, options)
    if (share === undefined) return { ...progressOf(share), missing: peer === self && member !== undefined ? NOT_ENTERED : undefined }
    const isRunning = peer === self || share.node.state === 'up'
    if (!share.node.draining) {
      const why = isRunning ? whyIndispensable(share) : undefined
      if (why !== undefined) throw new MembershipError(`Node ${share.node.name ?? peer} cannot leave ${directory.pool}: ${why}`)
      await admin.drain(peer, options)
    }
    const progress = this.#leaving(share)
    return isRunning ? progress : { ...progress, missing: undefined }
  }

  /** Drains this node, and waits until it has no part in any group of the pool. */
  async leave (options: WhenReadyOptions): Promise<void> {
    const { ports: { self, clock }, directory, member } = this.init
    if (member === undefined) return
    let hasBegun = false
    await waitUntil(clock, async signal => {
      // An operator may cancel the drain, and it must not begin again then.
      if (hasBegun) await this.progress(self, { signal })
      const { missing, isKnown } = await this.step(self, { signal })
      hasBegun = isKnown
      return missing
    }, { ...options, failure: `This node has not left ${directory.pool}, and its drain goes on` })
  }

  /**
   * Like {@link leave}, for a node that stops whatever happens. It begins the drain even if no node can take over yet, so that a
   * replacement gets the copies without the wait for `repairAfter`. It waits for as long as the drain makes progress.
   *
   * @throws UnavailableError with what is missing
   */
  async leaveBeforeStop (onProgress: WhenReadyOptions['onProgress']): Promise<void> {
    const { ports: { self, clock, memory, log }, admin, directory: { pool }, member } = this.init
    if (member === undefined) return
    await this.#undo.stop()
    const patience = new AbortController()
    let [fewest, progressAt, hopeAt, last] = [Infinity, clock.now(), clock.now(), 'the directory does not respond']
    const look = async (signal: AbortSignal): Promise<string | undefined> => {
      if (clock.now() - hopeAt >= HOPELESS_MS || clock.now() - progressAt >= STALLED_MS) {
        patience.abort(new UnavailableError(`This node has not left ${pool}: ${last}`))
        signal.throwIfAborted()
      }
      const share = await this.#share(self, { signal })
      if (share === undefined) return NOT_ENTERED
      if (!share.node.draining) {
        await memory?.set(STOP_DRAIN, 'true')
        await admin.drain(self, { signal })
      }
      if (share.copies < fewest) [fewest, progressAt] = [share.copies, clock.now()]
      const why = whyIndispensable(share)
      if (why === undefined) hopeAt = clock.now()
      return why ?? this.#leaving(share).missing
    }
    const report = (missing: string): void => {
      logInfo(log, 'this node is leaving %s: %s', pool, last = missing)
      onProgress?.(missing)
    }
    await waitUntil(clock, look, { timeoutMs: Infinity, signal: patience.signal, onProgress: report, failure: '' })
    this.#hasLeft = true
  }

  /**
   * Drains a node before it is removed from the directory, because its operator may delete its disk afterwards. Resolves with true if
   * the node has left the directory during its drain.
   *
   * @throws MembershipError if no node can take over, or the drain has not ended in time
   */
  async beforeRemoval (peer: string, { timeoutMs, signal }: WhenReadyOptions): Promise<boolean> {
    const { ports: { self, clock }, directory } = this.init
    // The planner has made the node a client of the directory, which says nothing about its copies.
    if ((await directory.read<DirectoryRole>(assignmentsOf(peer), { signal }))?.value === 'client') return false
    let hasLeft = false
    const look = async (limit: AbortSignal): Promise<string | undefined> => {
      const { copies, missing, isKnown, isMember } = await this.step(peer, { signal: limit })
      hasLeft = isKnown && !isMember
      // This node cannot wait for its own exit from the directory, because the caller may be that exit.
      return copies > 0 || peer !== self || !isKnown ? missing : undefined
    }
    await waitUntil(clock, look, { timeoutMs, signal, failure: `Node ${peer} is not drained` }).catch((error: unknown) => {
      if (!(error instanceof UnavailableError)) throw error
      throw new MembershipError(shell`Keep the disk until "raftmesh pool drain ${directory.pool} ${peer}" has ended. ` + error.message)
    })
    return hasLeft
  }

  async #share (node: string, options: AbortOptions): Promise<NodeShare | undefined> {
    return await readShare(this.init.admin, this.init.client, node, options)
  }

  /** Returns the progress of a node whose drain has begun. This node also leaves the directory, even if the planner would keep it. */
  #leaving (share: NodeShare): DrainProgress {
    const { ports: { self }, member } = this.init
    const isSelf = share.node.peer === self
    const progress = progressOf({ ...share, node: { ...share.node, draining: true, ...isSelf ? { state: 'up' } : {} } })
    if (!isSelf || progress.missing !== undefined || !(share.isMember || member?.takesPart === true)) return progress
    const why = whyIndispensable(share)
    if (why === undefined) member?.wish('client')
    return { ...progress, missing: why ?? 'this node is leaving the directory' }
  }

  /** A node that stopped with `leave` and has started again with its disk takes copies again. */
  async #endStopDrain (signal: AbortSignal): Promise<number> {
    const { ports: { self, memory }, admin, directory } = this.init
    if (await memory?.get(STOP_DRAIN) === undefined) return Infinity
    if (await directory.read(NODES + self, { signal }) !== undefined) await admin.drain(self, { cancel: true, signal })
    await memory?.set(STOP_DRAIN, undefined)
    return Infinity
  }
}
