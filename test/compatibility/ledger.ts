import { createHash } from 'node:crypto'
import type { Command, StateMachine } from '../../src/index.js'

const encoder = new TextEncoder()

/**
 * A state machine that lists its commands, so that a missing, repeated or changed one shows. A command's result is its number. Spaces at
 * the end of a command are not kept.
 */
export class Ledger implements StateMachine {
  entries: Array<{ index: number, term: number, time: number, text: string }> = []

  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ index, term, time, data }) => {
      return encoder.encode(String(this.entries.push({ index, term, time, text: Buffer.from(data).toString().trimEnd() })))
    })
  }

  digest (): Uint8Array { return createHash('sha256').update(JSON.stringify(this.entries)).digest() }

  snapshot (): AsyncIterable<Uint8Array> {
    const state = encoder.encode(JSON.stringify(this.entries))
    return (async function * () { yield state })()
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    const chunks: Uint8Array[] = []
    for await (const chunk of source) chunks.push(chunk)
    this.entries = JSON.parse(Buffer.concat(chunks).toString()) as Ledger['entries']
  }
}
