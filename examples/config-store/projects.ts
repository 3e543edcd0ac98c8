import { ConflictError, NotFoundError } from 'raftmesh'
import { keepTrying } from '../support/keep-trying.js'
import { lastingSession } from '../support/lasting-session.js'
import type { Cluster, JoinOptions, RaftNode, Session } from 'raftmesh'

/** Prefix of the names in the list of projects. */
const PREFIX = 'projects/'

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
    const founders = await this.list.getText(PREFIX + name)
    if (founders === undefined) throw new NotFoundError(`There is no project ${name}`)
    return await this.#join(name, founders.split(','))
  }

  /** Returns the project. Creates it if there is none. */
  async getOrCreate (name: string): Promise<Project> {
    try {
      return await this.get(name)
    } catch (error) {
      if (!(error instanceof NotFoundError)) throw error
    }
    // The voters of the list found the group of the project, too. Several nodes can create it at the same time, and the first one wins.
    const founders = this.list.members().filter(({ voter }) => voter).map(({ peer }) => peer.toString())
    await this.list.set(PREFIX + name, founders.join(), { version: 0 }).catch((error: unknown) => {
      if (!(error instanceof ConflictError)) throw error
    })
    return await this.get(name)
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

  async #join (name: string, founders: string[]): Promise<Project> {
    const joining = this.#joined.get(name) ?? this.#open(name, founders)
    this.#joined.set(name, joining)
    // The next request tries again.
    joining.catch(() => { this.#joined.delete(name) })
    return await joining
  }

  async #open (name: string, founders: string[]): Promise<Project> {
    const cluster = await this.node.join(`${this.list.namespace}/${name}`, {
      ...this.options,
      bootstrap: founders.includes(this.node.peerId.toString()) ? { mode: 'founders', founders, timeout: 1_000 } : { mode: 'join' }
    })
    return { cluster, session: lastingSession(cluster) }
  }
}
