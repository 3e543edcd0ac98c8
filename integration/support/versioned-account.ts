import { text } from 'node:stream/consumers'
import type { Command, SnapshotContext, SnapshotMeta, StateMachine } from '../../src/index.js'

export const deposit = (amount: number): Uint8Array => Buffer.from(String(amount))

/** Version 1 refuses deposits above 100, and has another form of snapshot. `knows`: the highest version of the program. */
export class Account implements StateMachine {
  balance = 0
  /** Version of each command that this object has got, and of each snapshot that it has restored. */
  readonly seen = { commands: [] as unknown[], snapshots: [] as unknown[] }

  constructor (public knows: number) {}

  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ data, version = 0 }) => {
      this.seen.commands.push(version)
      const amount = Number(Buffer.from(data))
      if (Math.min(version, this.knows) === 0 || amount <= 100) this.balance += amount
      return Buffer.from(String(this.balance))
    })
  }

  async * snapshot ({ version }: SnapshotContext = { version: this.knows }): AsyncGenerator<Uint8Array> {
    yield Buffer.from(JSON.stringify({ [version === 0 ? 'old' : 'new']: [this.balance] }))
  }

  async restore (source: AsyncIterable<Uint8Array>, { version = 0 }: SnapshotMeta): Promise<void> {
    this.seen.snapshots.push(version)
    this.balance = (JSON.parse(await text(source)) as Record<string, number[]>)[Math.min(version, this.knows) === 0 ? 'old' : 'new'][0]
  }
}
