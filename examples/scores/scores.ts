import { ConflictError, openCommandSession } from 'raftmesh'
import { encodeCommand } from './score-machine.js'
import type { Cluster, CommandSession } from 'raftmesh'
import type { Documents } from './actions.js'
import type { ScoreCommand } from './score-machine.js'

/** Maximum size of the documents in one command, in bytes. raftmesh accepts commands of 4 MiB. */
const PART_BYTES = 3.5 * 2 ** 20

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

  /** Takes in the documents of the first node, in as many commands as their size needs. It is safe to repeat. */
  async ingest (all: Documents): Promise<void> {
    let documents: Documents = { games: {}, teams: {} }
    let bytes = 0
    for (const collection of ['games', 'teams'] as const) {
      for (const [id, document] of Object.entries<object>(all[collection])) {
        const size = Buffer.byteLength(JSON.stringify({ [id]: document }))
        if (bytes + size > PART_BYTES) {
          await this.execute({ type: 'ingest', documents, more: true })
          documents = { games: {}, teams: {} }
          bytes = 0
        }
        Object.assign(documents[collection], { [id]: document })
        bytes += size
      }
    }
    await this.execute({ type: 'ingest', documents })
  }
}
