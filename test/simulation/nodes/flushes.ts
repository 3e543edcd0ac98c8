import { byteString } from '../../../src/base/bytes.js'
import { RaftMeshError, StoreCorruptError } from '../../../src/errors.js'
import { ALL_KEYS } from '../../../src/storage/segments/cursor.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { Random } from '../random.js'
import type { KvMachine } from '../../../src/kv/index.js'
import type { RowView, Runs } from '../../../src/storage/index.js'

/** A fault waits for at most this many writes. That is about a flush and a step of a fold. */
const AIMED_WRITES = 10
const AIMED_SHARE = 0.15
const VIEW_MS = 150

/** Makes the machines of a node write and fold their rows, which a short run seldom does by itself. Slow readers and faults meet that work. */
export class Flushes {
  /** Number of views that were read after a write or a fold had replaced their segments. */
  outlivedViews = 0

  /** @param strike - causes a fault, unless all faults have ended */
  constructor (
    private readonly world: World, private readonly random: Random, private readonly strike: (kind: 'crash' | 'diskError' | 'stall', node: SimNode) => void
  ) {}

  flush (node: SimNode): void {
    const { random } = this
    for (const { namespace, kv } of node.hosts.values()) {
      const runs = node.disk.runsOf(namespace)
      if (runs === undefined) continue
      if (random.chance(0.3)) this.readSlowly(node, runs)
      if (random.chance(0.15)) runs.tidy()
      // A flush is refused while a snapshot is installed. The machine reports any other failure itself.
      else (kv.state as KvMachine | undefined)?.flush().catch(() => {})
    }
    if (random.chance(AIMED_SHARE)) this.aim(node)
  }

  /** Causes one of the plan's faults between two of the next writes. */
  private aim (node: SimNode): void {
    const { random, world: { plan, scheduler } } = this
    const kinds = (['crash', 'diskError', 'stall'] as const).filter(kind => plan.every[kind] !== Infinity)
    if (kinds.length === 0) return
    const [kind, { life, disk }] = [random.pick(kinds), node]
    let left = random.int(0, AIMED_WRITES)
    disk.onWrite = () => {
      if (left-- > 0) return
      disk.onWrite = undefined
      // A crash must be an event of its own, because it drains the promise reactions.
      if (kind === 'crash') scheduler.after(0, () => { if (node.life === life) this.strike(kind, node) })
      else this.strike(kind, node)
    }
  }

  private readSlowly (node: SimNode, runs: Runs): void {
    const { world } = this
    const [life, ms] = [node.alive, this.random.int(1, VIEW_MS)]
    const read = async (): Promise<void> => {
      using view = runs.view()
      const before = await textOf(view)
      await life.sleep(ms)
      if (runs.heldBytes > 0) this.outlivedViews++
      if (await textOf(view) !== before) world.fail('a view keeps its rows', `${node.name} has read other rows after ${ms} ms`)
    }
    read().catch((error: Error) => {
      // The namespace may be closed by now, and its disk may have failed.
      const isExplained = error instanceof StoreCorruptError ? node.damaged : error instanceof RaftMeshError
      if (!isExplained && node.life === life) world.fail('a view keeps its rows', `${node.name}: ${error.message}`)
    })
  }
}

async function textOf (view: RowView): Promise<string> {
  return (await Array.fromAsync(view.read(ALL_KEYS))).flat(2).map(bytes => byteString(bytes)).join()
}
