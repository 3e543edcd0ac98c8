import { perform } from './actions.js'
import type { Command, StateMachine } from 'raftmesh'
import type { Action, Change, Documents } from './actions.js'
import type { DocumentFiles } from './files.js'

/** A node as the others know it. */
export interface NodeMeta { readonly id: string, readonly httpAddr: string }

export type ScoreCommand =
  /** `user`: the caller whose token the node has checked. */
  | { readonly type: 'action', readonly user: string, readonly action: Action }
  | { readonly type: 'register', readonly node: NodeMeta }
  /** Takes in the files that the first node had before there was a cluster. `more`: another part follows. */
  | { readonly type: 'ingest', readonly documents: Documents, readonly more?: boolean }

/** Called on every node when the state has changed. */
export interface Listeners {
  readonly document: (change: Change) => void
  readonly nodes: () => void
  readonly log: (line: string) => void
}

interface State { documents: Documents, nodes: Record<string, NodeMeta>, hasIngested: boolean }

const emptyState = (): State => ({ documents: { games: {}, teams: {} }, nodes: {}, hasIngested: false })

export const encodeCommand = (command: ScoreCommand): Uint8Array => new TextEncoder().encode(JSON.stringify(command))
const DONE = new Uint8Array(0)

/**
 * The replicated state: games, teams and the addresses of the nodes. Every node keeps it in memory, and its documents as files.
 *
 * After a restart, raftmesh restores the state from the newest snapshot and the log. The files are written again on the way.
 */
export class ScoreMachine implements StateMachine {
  #state = emptyState()
  readonly #files: DocumentFiles
  readonly #listeners: Listeners

  constructor (files: DocumentFiles, listeners: Listeners) {
    this.#files = files
    this.#listeners = listeners
  }

  get documents (): Documents { return this.#state.documents }
  get nodes (): Readonly<Record<string, NodeMeta>> { return this.#state.nodes }
  get hasIngested (): boolean { return this.#state.hasIngested }

  /** Returns an empty result for each command, or the reason why it was refused. */
  async apply (commands: readonly Command[]): Promise<Uint8Array[]> {
    const results: Uint8Array[] = []
    for (const { data, time } of commands) {
      const refusal = await this.#execute(JSON.parse(new TextDecoder().decode(data)) as ScoreCommand, time)
      results.push(refusal === undefined ? DONE : new TextEncoder().encode(refusal))
    }
    return results
  }

  async * snapshot (): AsyncIterable<Uint8Array> {
    yield new TextEncoder().encode(JSON.stringify(this.#state))
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    const chunks: Uint8Array[] = []
    for await (const chunk of source) chunks.push(chunk)
    await this.#replace(JSON.parse(Buffer.concat(chunks).toString()) as State)
    this.#listeners.log(`Restored ${count(this.documents)} from a snapshot`)
  }

  /** For a node that was removed and is added again. */
  async reset (): Promise<void> {
    await this.#replace(emptyState())
    await this.#files.setAsideOthers(() => this.documents)
  }

  async close (): Promise<void> { await this.#files.saved() }

  async #execute (command: ScoreCommand, time: number): Promise<string | undefined> {
    switch (command.type) {
      case 'action': {
        const change = perform(command.action, this.documents, command.user, time)
        if (typeof change === 'string') return change
        Object.assign(this.documents[change.collection], { [change.document.id]: change.document })
        this.#files.save(change)
        this.#listeners.document(change)
        this.#listeners.log(`Applied ${command.action.type} to ${change.collection}/${change.document.id}`)
        return undefined
      }
      case 'register':
        this.#state.nodes[command.node.id] = command.node
        this.#listeners.nodes()
        this.#listeners.log(`Node ${command.node.id} is at ${command.node.httpAddr}`)
        return undefined
      case 'ingest':
        if (this.hasIngested) return undefined
        await this.#replace({ ...this.#state, documents: merge(command.documents, this.documents), hasIngested: command.more !== true })
        this.#listeners.log(`Took in ${count(command.documents)} from the files of the first node`)
        return undefined
    }
  }

  async #replace (state: State): Promise<void> {
    this.#state = state
    await this.#files.writeAll(state.documents)
    for (const document of Object.values(state.documents.games)) this.#listeners.document({ collection: 'games', document })
  }
}

function count ({ games, teams }: Documents): string { return `${Object.keys(games).length} games and ${Object.keys(teams).length} teams` }

/** What users have already written wins over the files. */
function merge (files: Documents, written: Documents): Documents {
  return { games: { ...files.games, ...written.games }, teams: { ...files.teams, ...written.teams } }
}
