import type { MeshNode } from '../../integration/support/mesh/mesh-node.js'
import type { Cluster } from '../../src/index.js'

const KEY = 'name'

/** A namespace of the benchmark, with the nodes that should be its members. */
export class Namespace {
  readonly #handles = new Map<MeshNode, Cluster>()
  readonly #clusterIds = new Set<string>()
  #failure: string | undefined

  constructor (readonly name: string, readonly members: readonly MeshNode[]) {}

  /** Whether calls of `fault` have seen more than one group so far. */
  get hasSplit (): boolean { return this.#clusterIds.size > 1 }

  /** Lets all members join at the same time. `fault` tells when they have. */
  join (): void {
    for (const member of this.members) {
      member.node.join(this.name).then(
        cluster => { this.#handles.set(member, cluster) },
        (error: Error) => { this.#failure ??= `${member.name} could not join ${this.name}: ${error.message}` })
    }
  }

  /** Returns undefined if all members are in one group, know its leader, and list exactly each other. Otherwise it says what is wrong. */
  fault (): string | undefined {
    const { name, members } = this
    const handles = [...this.#handles.values()]
    const groups = new Set(handles.flatMap(({ clusterId }) => clusterId ?? []))
    for (const id of groups) this.#clusterIds.add(id)
    if (this.#failure !== undefined) return this.#failure
    if (groups.size !== 1) return `${name} has ${groups.size} groups`
    const complete = handles.filter(handle => {
      const listed = new Set(handle.members().map(({ peer }) => peer.toString()))
      return handle.leader() !== undefined && listed.size === members.length && members.every(({ id }) => listed.has(id))
    })
    return complete.length === members.length ? undefined : `${name} is complete on only ${complete.length} of its ${members.length} members`
  }

  /** Writes the value that `lookUp` expects. */
  async write (): Promise<void> { await this.#handles.get(this.members[0])?.json().set(KEY, this.name) }

  /** Reads that value through a new client on this node, which stays open. Throws if it cannot. */
  async lookUp ({ node }: MeshNode): Promise<void> {
    const value = await node.client(this.name).json().get(KEY)
    if (value !== this.name) throw new Error(`The client has read ${JSON.stringify(value)}`)
  }
}
