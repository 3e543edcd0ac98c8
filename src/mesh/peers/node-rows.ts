import { prefixRange } from '../../base/bytes.js'
import { nodeKey } from '../../storage/index.js'
import type { OrderedStore, StoreOp } from '../../storage/index.js'

/** Reads the node's own rows whose keys begin with `prefix`. `name` is the rest of the key. */
export async function * nodeRows (store: OrderedStore | undefined, prefix: string): AsyncGenerator<[name: string, value: Uint8Array]> {
  const range = prefixRange(nodeKey(prefix))
  for await (const page of store?.range(range) ?? []) {
    for (const [key, value] of page) yield [new TextDecoder().decode(key.subarray(range.gte.length)), value]
  }
}

/** Writes batches one after the other, without a sync. */
export class BackgroundWrites {
  #last: Promise<void> = Promise.resolve()

  constructor (private readonly store: OrderedStore | undefined, private readonly onError: (error: Error) => void) {}

  /** Resolves when all batches so far have ended. */
  get ended (): Promise<void> { return this.#last }

  /** `writes` is called after all earlier batches have ended. */
  add (writes: () => StoreOp[] | Promise<StoreOp[]>): void {
    this.#last = this.#last.then(async () => {
      const ops = await writes()
      if (ops.length > 0) await this.store?.batch(ops, { sync: false })
    }).catch(this.onError)
  }
}
