import type { Random } from '../../test/simulation/random.js'

export const KINDS = ['kill', 'pause', 'partition', 'disk', 'restart'] as const
export type Kind = typeof KINDS[number]

/** The victims of a fault: the first `count` nodes in this order. With `leaderFirst`, the current leader comes before all others. */
export interface Victims { readonly leaderFirst: boolean, readonly count: number, readonly order: readonly number[] }

/**
 * - `isolate`: the victims cannot reach the other nodes, and the other way round.
 * - `mute` / `deaf`: the victims cannot send, or cannot receive.
 * - `bridge`: like `isolate`, but one node reaches both sides.
 * - `unplug`: the victims are disconnected from all nodes and clients.
 * - `slow`: all packets from and to the victims take `delayMs` longer.
 * - `reorder`: like `slow`, but some packets are not delayed, and overtake the others.
 * - `lossy`: some packets from and to the victims are lost.
 * - `narrow`: the victims can send and receive at most `kbit` kbit/s.
 * - `reset`: the connections of the victims end, and can be opened again at once.
 */
export const SHAPES = ['isolate', 'mute', 'deaf', 'bridge', 'unplug', 'slow', 'reorder', 'lossy', 'narrow', 'reset'] as const
export type Shape = typeof SHAPES[number]

interface Common { readonly victims: Victims, readonly forMs: number }
export type Fault =
  /** `again`: kill the restarted process after so many ms, when it may still be reading its disk. */
  | Common & { readonly kind: 'kill', readonly again: readonly number[] }
  | Common & { readonly kind: 'pause' }
  /** `clients`: the nodes that outside clients can reach during the partition. */
  | Common & { readonly kind: 'partition', readonly shape: Shape, readonly delayMs: number, readonly loss: number, readonly kbit: number, readonly clients: 'all' | 'victims' | 'rest' }
  /** `room`: number of bytes until the disk is full. */
  | Common & { readonly kind: 'disk', readonly room: number }
  /** Clean restarts, one after the other. */
  | Common & { readonly kind: 'restart' }

/** Overlapping faults, each `afterMs` after the first, and then a pause: until all nodes work again, or for `peaceMs`. */
export interface Episode { readonly faults: ReadonlyArray<{ readonly afterMs: number, readonly fault: Fault }>, readonly untilServing: boolean, readonly peaceMs: number }

export interface PlanOptions { readonly nodes: number, readonly kinds: readonly Kind[], readonly shapes: readonly Shape[] }

/** Generates endless episodes. The same seed gives the same faults, but their effects depend on the speed of the machine. */
export function * episodes (random: Random, options: PlanOptions): Generator<Episode, never> {
  // Start with one fault of each kind, so that a short run has all of them, too.
  for (const kind of random.shuffle(options.kinds)) yield episode(random, [drawFault(random, kind, options)])
  for (;;) {
    const count = random.pick([1, 1, 2, 2, 3])
    yield episode(random, Array.from({ length: count }, () => drawFault(random, drawKind(random, options.kinds), options)))
  }
}

function episode (random: Random, faults: readonly Fault[]): Episode {
  return {
    faults: faults.map((fault, i) => ({ afterMs: i === 0 ? 0 : random.int(0, 2_000), fault })),
    untilServing: random.chance(0.6),
    peaceMs: random.int(100, 1_500)
  }
}

/** Draws a kind. Full disks are half as likely as the others, because they take longer. */
function drawKind (random: Random, kinds: readonly Kind[]): Kind {
  return random.pick(kinds.flatMap(kind => kind === 'disk' ? [kind] : [kind, kind]))
}

function drawFault (random: Random, kind: Kind, { nodes, shapes }: PlanOptions): Fault {
  const one = victims(random, 1, nodes)
  const majority = Math.floor(nodes / 2) + 1
  switch (kind) {
    case 'kill': {
      const again = random.chance(0.3) ? Array.from({ length: random.int(1, 2) }, () => random.int(20, 900)) : []
      return { kind, victims: victims(random, random.pick([1, 1, majority, nodes]), nodes), forMs: random.int(0, 2_500), again }
    }
    case 'pause':
      // Either shorter than the election timeout, or much longer.
      return { kind, victims: victims(random, random.pick([1, 1, 1, majority]), nodes), forMs: random.chance(0.4) ? random.int(50, 400) : random.int(1_500, 4_000) }
    case 'partition': return drawPartition(random, { nodes, shapes })
    case 'disk': return { kind, victims: one, forMs: random.int(0, 1_500), room: random.int(0, 32_768) }
    case 'restart': return { kind, victims: victims(random, random.pick([1, nodes]), nodes), forMs: random.int(0, 500) }
  }
}

export function drawPartition (random: Random, { nodes, shapes }: Omit<PlanOptions, 'kinds'>): Extract<Fault, { kind: 'partition' }> {
  const shape = random.pick(shapes)
  const count = shape === 'isolate' ? random.int(1, Math.floor(nodes / 2) + 1) : 1
  return {
    kind: 'partition',
    victims: victims(random, count, nodes),
    shape,
    forMs: random.int(300, 4_000),
    delayMs: random.int(20, 250),
    clients: random.pick(['all', 'victims', 'rest'] as const),
    ...quality(random, shape)
  }
}

/** Draws values that only some shapes need. They come last, so that the plans of older seeds stay the same. */
function quality (random: Random, shape: Shape): { loss: number, kbit: number } {
  return { loss: shape === 'lossy' ? random.pick([0.02, 0.1, 0.3]) : 0, kbit: shape === 'narrow' ? random.int(64, 1_024) : 0 }
}

function victims (random: Random, count: number, nodes: number): Victims {
  return { leaderFirst: random.chance(0.6), count, order: random.shuffle(Array.from({ length: nodes }, (_, i) => i)) }
}

/** Returns the short name of a fault for log messages. */
export const titleOf = (fault: Fault): string => fault.kind === 'partition' ? fault.shape : fault.kind

/** Describes a fault for log messages. */
export function describeFault (fault: Fault): string {
  switch (fault.kind) {
    case 'kill': return `SIGKILL for ${fault.forMs} ms${fault.again.length === 0 ? '' : `, and again ${fault.again.join(' and ')} ms into its start`}`
    case 'pause': return `SIGSTOP for ${fault.forMs} ms`
    case 'partition': return describePartition(fault)
    case 'disk': return `disk full after ${fault.room} bytes`
    case 'restart': return 'restart in good order'
  }
}

function describePartition ({ shape, forMs, delayMs, loss, kbit, clients }: Extract<Fault, { kind: 'partition' }>): string {
  switch (shape) {
    case 'reset': return 'connections reset'
    case 'slow': return `${delayMs} ms slower for ${forMs} ms`
    case 'reorder': return `some of it ${delayMs} ms slower for ${forMs} ms`
    case 'lossy': return `${loss * 100} % lost for ${forMs} ms`
    case 'narrow': return `${kbit} kbit/s for ${forMs} ms`
    case 'unplug': return `unplugged for ${forMs} ms`
    default: return `partition (${shape}) for ${forMs} ms, clients reach ${clients === 'all' ? 'all' : `the ${clients}`}`
  }
}
