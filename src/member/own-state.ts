import { StoreCorruptError } from '../errors.js'
import { Reader, Writer } from '../base/codec.js'
import { allMembers } from '../requests/protocol/group-view.js'
import { decodeStored } from '../storage/index.js'
import { putRestoreMark, readRestoreMark } from '../recovery/restore/restore-mark.js'
import type { Log } from '../base/log.js'
import type { SnapshotNotes } from '../machine/machine-adapter.js'
import type { StateMachine } from '../machine/types.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../storage/index.js'

/** The state that a machine stores itself does not belong to the log. No repair may erase it. Programs see a StoreCorruptError. */
export class ForeignStateError extends StoreCorruptError { static override readonly name: string = 'StoreCorruptError' }

/**
 * Checks the state that a machine stores itself, before the node founds, joins or opens a group.
 *
 * @throws ForeignStateError if that state cannot have come from the log in `storage`
 */
export async function checkOwnState (machine: StateMachine, storage: GroupStorage, store: OrderedStore): Promise<void> {
  const [index, restoredTerm] = [await machine.appliedIndex?.() ?? 0, await readRestoreMark(storage)]
  const why = index > 0 ? await whyForeign(index, storage, restoredTerm) : undefined
  if (why !== undefined) {
    throw new ForeignStateError(`The state machine of ${storage.namespace} has its own stored state up to index ${index}, but ${why}. ` +
      "Nothing was erased. If this is the right data directory, move the machine's own files or database aside, and join again")
  }
  if (restoredTerm === undefined) return
  const ops: StoreOp[] = []
  putRestoreMark(ops, storage, undefined)
  await store.batch(ops, { sync: true })
}

async function whyForeign (index: number, storage: GroupStorage, restoredTerm: number | undefined): Promise<string | undefined> {
  if (storage.isEmpty) return 'this node has no log for it: its data directory is new, or its membership has ended'
  const base = storage.base?.index ?? 0
  // The snapshot replaces such a state.
  if (index < base) return undefined
  const { hardState, lastIndex = 0, configurations } = await storage.initial(base)
  // An older release leaves the mark behind, but its first election raises the term.
  if (hardState.term === restoredTerm) return 'the log on this node was just restored from a backup'
  // With other members, this is damage: the directory may be an old copy, which must not vote.
  const isAlone = configurations.slice(-1).every(({ configuration }) => allMembers(configuration).length === 1)
  return isAlone && index > lastIndex ? `the log on this node ends at ${lastIndex}` : undefined
}

const NOTE = 'snapshot-note'

/** Returns the notes of a membership. They are not synced and may fail, because a missing note costs only a restore. */
export function snapshotNotes (storage: GroupStorage, store: OrderedStore, log: Log): SnapshotNotes {
  return {
    read: async () => {
      const stored = await storage.getStable(NOTE)
      return stored && decodeStored(storage.namespace, 'its note of a snapshot', () => {
        const body = new Reader(stored)
        return { index: body.u64(), ownIndex: body.u64() }
      })
    },
    write: ({ index, ownIndex }) => {
      const put = async (): Promise<void> => {
        const ops: StoreOp[] = []
        storage.putStable(ops, NOTE, new Writer().u64(index).u64(ownIndex).finish())
        await store.batch(ops, { sync: false })
      }
      put().catch((error: unknown) => { log('the note of a snapshot was not stored: %e', error) })
    }
  }
}
