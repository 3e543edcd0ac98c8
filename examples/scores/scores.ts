import { ConflictError, openCommandSession } from 'raftmesh'
import { encodeCommand } from './score-machine.js'
import type { Cluster, CommandSession } from 'raftmesh'
import type { ScoreCommand } from './score-machine.js'

/** Sends commands to the replicated state. Each one is executed once, even if the leader dies before it responds. */
export class Scores {
  #session: Promise<CommandSession> | undefined

  constructor (readonly cluster: Cluster) {}

  /** @throws ConflictError with the reason, if the command was refused */
  async execute (command: ScoreCommand): Promise<void> {
    const session = this.#session ??= openCommandSession(this.cluster)
    // The next command opens another one.
    session.catch(() => { if (this.#session === session) this.#session = undefined })
    const refusal = await (await session).apply(encodeCommand(command))
    if (refusal.length > 0) throw new ConflictError(new TextDecoder().decode(refusal))
  }
}
