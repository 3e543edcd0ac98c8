import { createHash } from 'node:crypto'

const hashOf = (text: string): number => createHash('sha256').update(text).digest().readUInt32BE(0)

/** The finalizer of MurmurHash3. It makes the scores of one name at different nodes independent. */
function mix (value: number): number {
  const a = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  const b = Math.imul(a ^ (a >>> 13), 0xc2b2ae35)
  return (b ^ (b >>> 16)) >>> 0
}

/**
 * Returns a function that chooses one of the nodes for a name, by rendezvous hashing. All nodes agree without talking, and a node that
 * comes or goes moves only its own names. Nodes of different versions must choose alike, or a name would have no node.
 */
export function spread (work: string, peers: readonly string[]): (name: string) => string | undefined {
  const nodes = [...peers].sort().map(peer => ({ peer, hash: hashOf(`${work}\0${peer}`) }))
  return name => {
    const hash = hashOf(name)
    let best: { peer: string, score: number } | undefined
    for (const node of nodes) {
      const score = mix(hash ^ node.hash)
      if (best === undefined || score > best.score) best = { peer: node.peer, score }
    }
    return best?.peer
  }
}
