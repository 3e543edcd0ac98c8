import { byteString } from '../../../../src/base/bytes.js'
import { decodeFinished, decodeKeep, keepsItems } from '../../../../src/kv/rules/queue-finished-rows.js'
import { queueKeys, sequenceOf } from '../../../../src/kv/rules/queue-rows.js'
import { NodeOracle } from '../oracle.js'
import type { OracleWorld } from '../oracle.js'
import type { LogReplay, Step } from '../replay.js'
import type { ItemResult } from '../../../../src/kv/commands/kv-types.js'
import type { QueueKeys } from '../../../../src/kv/rules/queue-rows.js'

interface Ack { readonly sequence: number, readonly lease: number, readonly result?: ItemResult | undefined }

export const resultText = (result: ItemResult | undefined): string =>
  result instanceof Uint8Array ? byteString(result) : `(${result ?? 'none'})`

/** Checks after each command that a finished item is stored exactly once: by the acknowledgement of its holder, and with its result. */
export class QueueResults extends NodeOracle {
  readonly name = 'a result is stored once'
  private readonly keys: QueueKeys
  private readonly prefix: string

  constructor (world: OracleWorld, private readonly queue: string) {
    super(world)
    this.keys = queueKeys(queue)
    this.prefix = byteString(this.keys.finished(0).slice(0, -8))
  }

  override executed (replay: LogReplay, step: Step): void {
    const { revision, changes, isNew } = step
    const keep = isNew ? decodeKeep(replay.state.row(this.keys.keep)?.value) : undefined
    if (keep === undefined || !keepsItems(keep)) return
    const at = `in queue ${this.queue} at revision ${revision}`
    const acks = this.acksOf(step).filter(({ sequence, lease }) => replay.rowAt(byteString(this.keys.item('taken', sequence)), revision - 1)?.lease === lease)
    const stored = changes.flatMap(event => event.type === 'put' && byteString(event.row.key).startsWith(this.prefix) ? [event.row] : [])
    for (const { key, value } of stored) {
      const [sequence, result] = [sequenceOf(key), resultText(decodeFinished(value).result)]
      const ack = acks.find(ack => ack.sequence === sequence)
      if (replay.changesOf(byteString(key), 0, revision - 1).length > 0) this.fail(`item ${sequence} is finished for the second time ${at}`)
      if (ack === undefined) this.fail(`item ${sequence} gets the result ${result} without an ack of its holder ${at}`)
      else if (resultText(ack.result) !== result) this.fail(`item ${sequence} gets the result ${result}, and its ack has ${resultText(ack.result)}, ${at}`)
    }
    // A command with more acks than the count prunes some of its own items.
    if (stored.length < Math.min(acks.length, keep.count || Infinity)) this.fail(`${acks.length} items are acknowledged, and ${stored.length} are kept, ${at}`)
  }

  private acksOf ({ command, result }: Step): Ack[] {
    if (!result.ok) return []
    if (command?.type === 'queue-ack' && command.queue === this.queue) return command.items.map(sequence => ({ ...command, sequence }))
    if (command?.type !== 'txn' || result.type !== 'txn') return []
    return (result.succeeded ? command.then : command.else).filter(op => op.type === 'ack').filter(({ queue }) => queue === this.queue)
  }
}
