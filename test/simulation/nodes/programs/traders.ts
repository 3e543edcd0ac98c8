import { OutOfBoundsError } from '../../../../src/errors.js'
import { byteString } from '../../../../src/base/bytes.js'
import { Program } from './program.js'
import type { Place } from './program.js'
import type { NamespacePlan } from '../plan.js'
import type { LogReplay } from '../replay.js'

const [KEY, MIN, MAX] = ['x-stock', 0, 3]

/** Raises and lowers a counter. It must stay within its bounds, and an increment that fits must not be refused for them. */
export class Traders extends Program {
  readonly name = 'a counter stays within its bounds'

  start (): void {
    for (const namespace of this.world.plan.namespaces) {
      for (let i = 0; i < 3; i++) this.run(this.somewhere(namespace), namespace, async place => { await this.trade(place) })
    }
  }

  override judge (replay: LogReplay, { group }: NamespacePlan): void {
    for (const { revision, row } of replay.changesOf(KEY, 0, Infinity)) {
      const stock = Number(byteString(row?.value ?? new Uint8Array(0)))
      if (!(stock >= MIN && stock <= MAX)) this.fail(`the stock of ${group} is ${stock} at revision ${revision}`)
    }
  }

  private async trade ({ kv, namespace: { group } }: Place): Promise<void> {
    const by = this.random.pick([-2, -1, 1, 2])
    const compare = this.random.chance(0.5) ? [] : [{ key: KEY, counter: { above: MIN - by - 1, below: MAX - by + 1 } }]
    await kv.txn({ compare, then: [{ type: 'increment', key: KEY, by, min: MIN, max: MAX }] }).catch((error: unknown) => {
      if (compare.length === 0 || !(error instanceof OutOfBoundsError)) throw error
      this.fail(`an increment of the stock of ${group} by ${by} was refused, although it was within the bounds`)
    })
  }
}
