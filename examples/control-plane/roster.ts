import { readFile, rename, writeFile } from 'node:fs/promises'
import { multiaddr } from '@multiformats/multiaddr'
import { z } from 'zod'
import { UnavailableError } from 'raftmesh'
import { toMultiaddr } from '../shared/address.js'
import { ID, isPeerId } from './bootstrap.js'
import { exchange } from './exchange.js'
import type { Connection, Stream } from '@libp2p/interface'
import type { RaftNode } from 'raftmesh'

const PROTOCOL = '/control-plane/greeting/1.0.0'
/** How long a node may take to accept a connection, and to answer a greeting, in ms. */
const ANSWER_MS = 5_000

const greetingFormat = z.object({ id: z.string().regex(ID), part: z.enum(['candidate', 'founder', 'joiner']) })
export type Greeting = z.infer<typeof greetingFormat>

/** The ids of nodes. raftmesh knows a node by its peer id, so nodes that connect tell each other their names. */
export class Roster {
  /** The last greeting of each connected node, by peer id. */
  readonly greetings = new Map<string, Greeting>()
  #saved = Promise.resolve()

  /** `kept`: the ids of present and former members by peer id, which are in `file`. A member that is down cannot tell its name. */
  private constructor (
    private readonly node: RaftNode, readonly own: Greeting, private readonly file: string, private readonly kept: Map<string, string>
  ) {}

  static async start (node: RaftNode, own: Greeting, file: string): Promise<Roster> {
    const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
      return '{}'
    })
    const roster = new Roster(node, own, file, new Map(Object.entries(JSON.parse(text) as Record<string, string>)))
    node.libp2p.addEventListener('peer:disconnect', ({ detail }) => { roster.greetings.delete(detail.toString()) })
    await node.libp2p.handle(PROTOCOL, async (stream, connection) => { await roster.#exchange(stream, connection) })
    return roster
  }

  /** Returns the id of a node: its name, or its peer id if it has none or has not told it. */
  idOf (peer: string): string {
    return peer === this.node.peerId.toString() ? this.own.id : this.greetings.get(peer)?.id ?? this.kept.get(peer) ?? peer
  }

  /** Returns the peer ids of the connected nodes that have this name. */
  connected (name: string): string[] { return [...this.greetings].filter(([, { id }]) => id === name).map(([peer]) => peer) }

  /** Connects to the node that should have this id at `host:port`, and returns its peer id. `idOf` then returns the id that it has. */
  async reach (id: string, address: string): Promise<string> {
    try {
      const target = multiaddr(toMultiaddr(address) + (isPeerId(id) ? `/p2p/${id}` : ''))
      const connection = await this.node.libp2p.dial(target, { signal: AbortSignal.timeout(ANSWER_MS) })
      await this.#greet(connection)
      return connection.remotePeer.toString()
    } catch (cause) {
      throw new UnavailableError(`Cannot reach ${id} at ${address} (${(cause as Error).message}): check that it runs there`, { cause })
    }
  }

  /** Greets the connected nodes that have not told their ids, and stores those of `members`. */
  async refresh (members: readonly string[]): Promise<void> {
    const unknown = this.node.libp2p.getConnections().filter(({ remotePeer }) => !this.greetings.has(remotePeer.toString()))
    // A node that is starting or stopping does not answer. The next refresh greets it again.
    await Promise.allSettled(unknown.map(async connection => { await this.#greet(connection) }))
    const changed = members.filter(peer => this.idOf(peer) !== (this.kept.get(peer) ?? peer))
    if (changed.length === 0) return
    for (const peer of changed) this.kept.set(peer, this.idOf(peer))
    const save = async (): Promise<void> => {
      await writeFile(`${this.file}.new`, JSON.stringify(Object.fromEntries(this.kept)), { flush: true })
      await rename(`${this.file}.new`, this.file)
    }
    this.#saved = this.#saved.then(save, save)
    await this.#saved
  }

  async #greet (connection: Connection): Promise<void> {
    try {
      await this.#exchange(await connection.newStream(PROTOCOL, { signal: AbortSignal.timeout(ANSWER_MS) }), connection)
    } catch (error) {
      // A node of an earlier version has no name and no greeting.
      if ((error as Error).name !== 'UnsupportedProtocolError') throw error
    }
  }

  async #exchange (stream: Stream, { remotePeer }: Connection): Promise<void> {
    const signal = AbortSignal.timeout(ANSWER_MS)
    try {
      this.greetings.set(remotePeer.toString(), greetingFormat.parse(await exchange(stream, this.own, { signal })))
      await stream.close({ signal })
    } catch (error) {
      stream.abort(error as Error)
      throw error
    }
  }
}
