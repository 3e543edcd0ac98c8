import { decodeKvCommand } from '../../../../src/kv/definitions/kv-command.js'
import { commandsOf } from '../replay.js'
import { ownWrites } from './own-writes.js'
import { NodeOracle } from '../oracle.js'
import type { Stored } from '../image.js'
import type { KvCommand } from '../../../../src/kv/commands/kv-types.js'

const text = new TextDecoder()

/** Checks that no value is committed twice. All writes have different values, so a duplicate shows a write that a retry repeated. */
export class AppliedOnce extends NodeOracle {
  readonly name = 'no write is applied twice'
  private readonly places = new Map<string, string>()

  override committed (cluster: string, { entry }: Stored): void {
    const commands = commandsOf(entry)
    for (const [i, command] of commands.entries()) this.check(cluster, decodeKvCommand(command), `${entry.index}, command ${i + 1}`)
  }

  private check (cluster: string, command: KvCommand, place: string): void {
    for (const op of ownWrites(command)) {
      const key = `${cluster} ${text.decode(op.key)} ${text.decode(op.value)}`
      const known = this.places.get(key)
      if (known !== undefined && known !== place) this.fail(`the write of ${text.decode(op.value)} is committed at ${known} and at ${place}`)
      this.places.set(key, place)
    }
  }
}
