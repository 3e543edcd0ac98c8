import { MAX_CHUNK_WINDOW } from '../../../../src/storage/group/chunks.js'
import { peerOf } from '../../../../src/wire/index.js'
import { SimNetwork } from '../sim-network.js'
import type { Step } from './plan.js'
import type { SimNode } from '../sim-node.js'
import type { World } from '../world.js'
import type { SnapshotChunk } from '../../../../src/storage/index.js'
import type { SnapshotOffer } from '../../../../src/wire/index.js'

/** One connection that carries a snapshot. */
export interface Transfer {
  readonly from: SimNode
  readonly to: SimNode
  readonly offer: SnapshotOffer
  /** Whether the connection has closed. */
  isOver: boolean
}

/**
 * Sends snapshots with several chunks in flight, like a real link. A broken connection loses the chunks on their way and their
 * acknowledgements, and the receiver completes the step that it has begun.
 */
export class WindowedNetwork extends SimNetwork {
  /** @param around - runs each step of the receiver, and may delay it */
  constructor (world: World, node: SimNode, private readonly around: <T> (transfer: Transfer, step: Step, take: () => Promise<T>) => Promise<T>) {
    super(world, node)
  }

  override async sendSnapshot (
    offer: SnapshotOffer, chunks: (from: number) => AsyncIterable<SnapshotChunk>, { signal }: { signal: AbortSignal }
  ): Promise<void> {
    const { node: from, world, world: { mesh } } = this
    const to = world.nodeOf(peerOf(offer.to))
    const handler = to?.network.handler
    if (to === undefined || handler === undefined || from.network !== this || !mesh.linked(from, to)) throw new Error(`no link to ${offer.to}`)
    const [here, there] = [from.alive, to.alive]
    const transfer: Transfer = { from, to, offer, isOver: false }
    const { error, release } = mesh.broken(from, to)
    error.catch(() => { transfer.isOver = true })
    let queue: Promise<unknown> = Promise.resolve()
    const send = async <T> (step: Step, take: () => Promise<T>): Promise<T> => {
      const taken = Promise.all([queue, there.sleep(mesh.delay(from, to))]).then(async () => await this.around(transfer, step, async () => {
        signal.throwIfAborted()
        if (transfer.isOver) throw new Error('the connection is closed')
        return await take()
      }))
      queue = taken
      return await Promise.race([taken.finally(async () => { await here.sleep(mesh.delay(to, from)) }), error])
    }
    try {
      const staging = await send('offer', async () => await handler.onSnapshotOffer(offer))
      if (staging === undefined) throw new Error(`${to.name} refused the snapshot`)
      const window = world.random.pick([1, 2, 4, MAX_CHUNK_WINDOW])
      const unacknowledged: Array<Promise<void>> = []
      for await (const chunk of chunks(staging.next)) {
        if (unacknowledged.length === window) await unacknowledged.shift()
        // As on a real network, the receiver gets bytes of its own. The sender frees its chunks.
        const copy = { ...chunk, data: new Uint8Array(chunk.data) }
        const acknowledged = send(chunk.end === undefined ? `chunk ${chunk.seq}` : 'end', async () => { await staging.write(copy) })
        // The sender gets the error when it waits for this chunk.
        acknowledged.catch(() => {})
        unacknowledged.push(acknowledged)
      }
      await Promise.all(unacknowledged)
      await send(offer.isStreamed === true ? 'done' : 'end', async () => { await staging.finish() })
      await send('done', async () => { await handler.onSnapshotReceived(offer) })
    } catch (thrown) {
      world.trace(`the snapshot from ${from.name} to ${to.name} fails: ${String(thrown)}`)
      throw thrown
    } finally {
      transfer.isOver = true
      release()
    }
  }
}
