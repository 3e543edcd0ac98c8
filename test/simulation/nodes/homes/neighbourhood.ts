import { Random } from '../../random.js'

/** Homes that cannot be dialed, one server that is the bootstrap node of all, and perhaps a second relay. It is plain data. */
export interface Neighbourhood {
  /** Numbers of the nodes. They decide the order of the peer ids, and so who proposes. */
  readonly server: number
  readonly homes: ReadonlyArray<{ readonly node: number, readonly startMs: number }>
  readonly secondRelay?: number | undefined
  /** Whether the server joins the namespace. */
  readonly serverHosts: boolean
  /** Whether all nodes of the namespace expect each other. */
  readonly expects: boolean
  /** `bootstrap.timeout`, in ms. */
  readonly timeoutMs: number
  /** Whether the server is a relay from its first start. Otherwise it is restarted as one, when every node has run out of patience. */
  readonly relayAtOnce: boolean
  /** How often relays or voters die and return after that. */
  readonly trials: number
}

export function drawNeighbourhood (seed: number): Neighbourhood {
  const random = new Random(seed ^ 0x403e5)
  const serverHosts = random.chance(0.4)
  const count = serverHosts ? random.int(2, 3) : random.pick([2, 3, 3, 3, 4])
  const hasSecond = random.chance(0.5)
  const [server, ...others] = random.shuffle(Array.from({ length: count + (hasSecond ? 2 : 1) }, (_, i) => i))
  const usualMs = random.pick([1_500, 1_500, 3_000, 10_000])
  // With a short timeout, a node gives up on a silent peer before it would stand back for it. Only the statements then keep it from founding.
  const timeoutMs = new Random(seed ^ 0x5407).chance(0.2) ? 300 : usualMs
  // A late node comes around the moment when the first one founds a group, or when it would give up on a silent peer.
  const late = (): number => Math.round(timeoutMs * random.pick([0, 0, 0.8, 1, 6, 7]) + random.exponential(random.pick([5, 300])))
  const isTogether = random.chance(0.4)
  return {
    server,
    homes: others.slice(0, count).map((node, i) => ({ node, startMs: i === 0 || isTogether ? random.int(0, 50) : late() })),
    secondRelay: others.at(count),
    serverHosts,
    expects: random.chance(0.25),
    timeoutMs,
    relayAtOnce: random.chance(0.2),
    trials: random.int(1, 2)
  }
}
