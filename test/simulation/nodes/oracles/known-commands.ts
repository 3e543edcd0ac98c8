import { commandSetOf } from '../../../../src/base/command-set.js'
import { decodeKvCommand, neededSet } from '../../../../src/kv/index.js'
import { allMembers } from '../../../../src/requests/protocol/group-view.js'
import { decodeConfiguration } from '../../../../src/raft/configuration.js'
import { peerOf } from '../../../../src/wire/index.js'
import { NodeOracle } from '../oracle.js'
import { commandsOf } from '../replay.js'
import type { Stored } from '../image.js'
import type { Entry } from '../../../../src/raft/types.js'

/** No configuration requires a command set that one of its members lacks, and no command is in the log before its set. */
export class KnownCommands extends NodeOracle {
  readonly name = 'all members know the commands in the log'

  override committed (_cluster: string, { entry }: Stored): void {
    if (entry.kind !== 'config') return
    const configuration = decodeConfiguration(entry.data)
    const [required, peers] = [commandSetOf(configuration), allMembers(configuration).map(peerOf)]
    const old = this.world.nodes.find(({ peer, commandSet }) => commandSet < required && peers.includes(peer))
    if (old !== undefined) this.fail(`entry ${entry.index} requires command set ${required}, and its member ${old.name} knows ${old.commandSet}`)
  }

  override finished (): void {
    for (const log of this.world.committed.all) this.checkLog([...log.values()].map(({ entry }) => entry).sort((a, b) => a.index - b.index))
  }

  private checkLog (entries: readonly Entry[]): void {
    let required = 1
    let last = 0
    for (const entry of entries) {
      // An entry that nobody has seen may have been a configuration.
      if (entry.index !== ++last) return
      if (entry.kind === 'config') required = commandSetOf(decodeConfiguration(entry.data))
      const early = commandsOf(entry).map(bytes => decodeKvCommand(bytes)).find(command => neededSet(command) > required)
      if (early !== undefined) this.fail(`entry ${entry.index} has a command "${early.type}" of set ${neededSet(early)}, and the group has set ${required}`)
    }
  }
}
