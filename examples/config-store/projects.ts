import { setTimeout as pause } from 'node:timers/promises'
import { ConflictError, NotFoundError, RaftMeshError } from 'raftmesh'
import { keepTrying } from '../shared/keep-trying.js'
import { lastingSession } from '../shared/lasting-session.js'
import type { BootstrapOptions, Cluster, JoinOptions, Member, RaftNode, Session } from 'raftmesh'

/** Prefix of the names in the list of projects. */
const PREFIX = 'projects/'
/** How long the creation of a project waits for the votes of founders that respond, in ms. */
const VOTES_MS = 5_000
const POLL_MS = 20

export interface Project {
  readonly cluster: Cluster
  /** Returns a handle whose writes are done exactly once. */
  readonly session: () => Promise<Session>
}

/**
 * Gives each project a namespace of its own, so that projects share neither a leader nor a log. The list of projects is a namespace, too.
 * Every node watches it, and joins all projects.
 */
export class Projects {
  readonly #joined = new Map<string, Promise<Project>>()

  /** `options`: for the namespaces of all projects. */
  constructor (readonly node: RaftNode, readonly list: Cluster, readonly options: JoinOptions) {}

  /** @throws NotFoundError if there is no such project */
  async get (name: string): Promise<Project> {
    const joined = this.#joined.get(name)
    if (joined !== undefined) return await joined
    const record = await this.list.getText(PREFIX + name)
    if (record === undefined) throw new NotFoundError(`There is no project ${name}`)
    return await this.#join(name, bootstrapOf(this.node.peerId.toString(), record))
  }

  /** Returns the project. Creates it if there is none. */
  async getOrCreate (name: string): Promise<Project> {
    try {
      return await this.get(name)
    } catch (error) {
      if (!(error instanceof NotFoundError)) throw error
    }
    // Several nodes can create the project at the same time. The first record wins, and never changes.
    const founders = this.list.members().filter(({ voter }) => voter).map(({ peer }) => peer.toString())
    await this.list.set(PREFIX + name, JSON.stringify(founders), { version: 0 }).catch((error: unknown) => {
      if (!(error instanceof ConflictError)) throw error
    })
    const project = await this.get(name)
    await this.#untilVoters(project.cluster, founders)
    return project
  }

  /** Joins all projects, those of today and those to come, until the signal aborts. */
  async follow (signal: AbortSignal): Promise<void> {
    // Projects do not wait for each other. One of them may have lost its majority.
    const joinOne = (key: string): void => {
      const name = key.slice(PREFIX.length)
      void keepTrying(`join the project ${name}`, async () => { await this.get(name) }, signal)
    }
    await keepTrying('follow the list of projects', async () => {
      await this.list.waitForLeader({ signal })
      const changes = await this.list.watch({ prefix: PREFIX, signal })
      for (const key of await this.list.keys({ prefix: PREFIX, signal })) joinOne(key)
      for await (const change of changes) if (change.type === 'set') joinOne(new TextDecoder().decode(change.key))
    }, signal)
  }

  /** A group that two of three nodes have founded cannot lose either of them, so give the third one its vote as soon as it has joined. */
  async #untilVoters (cluster: Cluster, founders: readonly string[]): Promise<void> {
    const signal = AbortSignal.timeout(VOTES_MS)
    while (!signal.aborted) {
      const { unreachable = [] } = this.list.stats()
      const memberOf = (id: string): Member | undefined => cluster.members().find(({ peer }) => peer.equals(id))
      const awaited = founders.filter(id => !unreachable.includes(id) && memberOf(id)?.voter !== true)
      if (awaited.length === 0) return
      const learner = awaited.find(id => memberOf(id) !== undefined)
      if (learner !== undefined) {
        await cluster.promote(learner, { signal }).catch((error: unknown) => {
          // The group gives the vote by itself, a few seconds later.
          if (!signal.aborted && !(error instanceof RaftMeshError)) throw error
        })
      }
      await pause(POLL_MS)
    }
  }

  async #join (name: string, bootstrap: BootstrapOptions): Promise<Project> {
    const joining = this.#joined.get(name) ?? this.#open(name, bootstrap)
    this.#joined.set(name, joining)
    // The next request tries again.
    joining.catch(() => { this.#joined.delete(name) })
    return await joining
  }

  async #open (name: string, bootstrap: BootstrapOptions): Promise<Project> {
    // Optional, so that a new project does not make all servers unready together.
    const cluster = await this.node.join(`${this.list.namespace}/${name}`, { ...this.options, bootstrap, optional: true })
    return { cluster, session: lastingSession(cluster) }
  }
}

/**
 * Returns the part of the node `self` in founding a project. The record of the project is a JSON array of the nodes that may found it.
 *
 * Any majority of these nodes founds the group, and all other nodes only join. Two majorities share a node, and raftmesh stores on disk
 * with whom a node founds a group. So no crash or partition leads to a second group. A node that loses its disk loses its peer id with it,
 * and is no longer in the record.
 */
export function bootstrapOf (self: string, record: string): BootstrapOptions {
  // A record that is separated by commas comes from an earlier version, in which all of its nodes found the group together.
  const needsAll = !record.startsWith('[')
  const founders = needsAll ? record.split(',') : JSON.parse(record) as string[]
  if (!founders.includes(self)) return { mode: 'join' }
  if (needsAll) return { mode: 'founders', founders, timeout: 1_000 }
  // The node that is down may be the only one in RAFT_JOIN_ADDRESSES.
  return { mode: 'expect', expect: Math.floor(founders.length / 2) + 1, timeout: 250, waitForAddresses: false }
}
