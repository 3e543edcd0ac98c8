import { Gatherer } from '../../../base/async/gatherer.js'
import { UnknownOutcomeError } from '../../../errors.js'
import { MAX_BUNDLE_COMMANDS } from '../../../machine/index.js'
import { encodeKvCommand, grantsLease } from '../../../kv/definitions/kv-command.js'
import { givenUpError } from '../../../requests/protocol/kv-results.js'
import { PendingWrite } from '../../../requests/protocol/pending-write.js'
import { MAX_HOLD_MS, RoundPacer } from './round-pacer.js'
import { noteOf, refusalsOf } from '../../../requests/member/write-notes.js'
import type { EntryWrite, NewWrite } from '../../../requests/member/write-notes.js'
import type { Note } from '../../../engine/group/group-handle.js'
import type { RoundPacerInit } from './round-pacer.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { IdleConsumers } from '../../../kv/leader/idle-consumers.js'
import type { Proposed } from '../../../requests/protocol/proposed.js'

/** A larger write travels alone, because copying it costs more than sharing saves. */
const MAX_WRITE_BYTES = 16 << 10
const MAX_SHARED_BYTES = 256 << 10
/** Each command counts as at least this many bytes, so the limit on bytes also limits the number of commands. */
const LEAST_COMMAND_BYTES = MAX_SHARED_BYTES / MAX_BUNDLE_COMMANDS
/** The most bytes that a bundle adds to a write that may share it. */
const LENGTH_BYTES = 3

/** Returns how many bytes a write counts for in a shared bundle. Infinity: it travels alone. */
function sharedSize (write: PendingWrite): number {
  const { byteLength } = write.bytes
  return byteLength > MAX_WRITE_BYTES ? Infinity : Math.max(byteLength + LENGTH_BYTES, write.commands.length * LEAST_COMMAND_BYTES)
}

export interface SharedEntriesInit extends RoundPacerInit {
  readonly namespace: string
  /** The group's limit on uncommitted bytes. A larger entry would get around it. */
  readonly maxBytes: number
  /** Adds the time of the replicated clock to the commands that need it. */
  readonly stamp: (write: PendingWrite) => Uint8Array
  /** Returns the idle consumers of queues, whose takes should share the entry of a push. */
  readonly consumers?: () => IdleConsumers | undefined
}

/**
 * Appends the writes to the KV that reach a leader together as one log entry. This is a single attempt for each of them, so every
 * caller keeps its own deadline and signal, and tries again by itself.
 */
export class SharedEntries {
  readonly #bundles: Gatherer<EntryWrite, number | undefined, Proposed>
  readonly #pacer: RoundPacer
  readonly #consumers: SharedEntriesInit['consumers']
  /** The write that is being added has called a consumer whose take will probably arrive in a moment. */
  #expectsTake = false

  constructor (group: GroupHandle, { namespace, clock, nextTurn, maxBytes, stamp, consumers }: SharedEntriesInit) {
    this.#consumers = consumers
    const pacer = this.#pacer = new RoundPacer({ clock, nextTurn })
    const paced = { setImmediate: (start: () => void): void => { pacer.whenFree(start, this.#expectsTake) } }
    this.#bundles = new Gatherer({
      clock: paced,
      maxCalls: MAX_BUNDLE_COMMANDS,
      maxBytes: Math.min(MAX_SHARED_BYTES, maxBytes),
      sendBatch: async (gathered, waitMs) => {
        const writes = gathered.map(({ write }) => write)
        const all = writes.length === 1 ? writes[0] : PendingWrite.join(writes)
        const done = await pacer.during(append(group, stamp(all), waitMs, noteOf(gathered)), writes.length)
        return writes.length === 1 ? [writes[0].settle(done)] : PendingWrite.split(writes, done)
      },
      givenUp: (_write, reason) => givenUpError(`a write in ${namespace}`, reason)
    })
  }

  /** A lease that the write grants counts for `owner`. `waitMs`: see `GroupHandle.propose`. The first write sets it for a shared entry. */
  append (write: PendingWrite, owner: string | undefined, waitMs?: number, checked?: NewWrite): Promise<Proposed> {
    const owned = owner === undefined
      ? write
      : write.replace(({ bytes, decoded }) => grantsLease(decoded) ? encodeKvCommand({ type: 'owned', owner, command: bytes }) : undefined)
    const consumers = this.#consumers?.()
    const noted = consumers?.note(write)
    this.#expectsTake = noted?.hasCalled === true && consumers !== undefined && consumers.responseMs < MAX_HOLD_MS
    const size = sharedSize(owned) + (checked === undefined ? 0 : refusalsOf(owned, checked).length)
    const done = this.#bundles.call({ write: owned, checked }, { kind: 'any', options: waitMs, size })
    if (noted?.onEnd !== undefined) done.then(noted.onEnd, noted.onEnd)
    if (write.bytes.byteLength > WORTH_A_ROUND_BYTES || noted?.onEnd !== undefined) this.#pacer.release()
    return done
  }
}

/** A write of this size waits for no other round, because it is worth one of its own. */
const WORTH_A_ROUND_BYTES = 4 << 10

/** Appends a command as an entry of its own. */
export async function append (group: GroupHandle, command: Uint8Array, waitMs: number | undefined, note?: Note): Promise<Proposed> {
  const [done] = await group.propose([command], { waitMs, note })
  if (done === undefined) throw new UnknownOutcomeError('The engine answered a proposal with nothing')
  return done
}
