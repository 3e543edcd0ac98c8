import { Random } from '../../test/simulation/random.js'

/** Chooses the members of namespaces: behind different entry nodes, at random, and so that all nodes host about as many. */
export class Placement<Node> {
  readonly #random = new Random(1)
  readonly #hosted = new Map<Node, number>()
  #count = 0

  /** `behind` has the nodes that come in through each entry node. */
  constructor (private readonly behind: ReadonlyArray<readonly Node[]>) {}

  /** Returns 3, 4 and 5 members in turn. */
  next (): Node[] {
    const size = 3 + this.#count++ % 3
    const first = Math.floor(this.#random.next() * this.behind.length)
    const members: Node[] = []
    while (members.length < size) {
      const [{ node }] = this.behind[(first + members.length) % this.behind.length]
        .filter(node => !members.includes(node))
        .map(node => ({ node, rank: (this.#hosted.get(node) ?? 0) + this.#random.next() }))
        .sort((a, b) => a.rank - b.rank)
      this.#hosted.set(node, (this.#hosted.get(node) ?? 0) + 1)
      members.push(node)
    }
    return members
  }
}
