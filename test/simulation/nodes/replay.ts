import { crc32 } from 'node:zlib'
import { decodeBundle, isBundle } from '../../../src/kv/commands/bundle.js'
import { decodeKvCommand, KvCommandError } from '../../../src/kv/definitions/kv-command.js'
import { byteString } from '../../../src/base/bytes.js'
import { commandSetOf, NEEDED_SETS } from '../../../src/base/command-set.js'
import { decodeConfiguration } from '../../../src/raft/configuration.js'
import { Known } from './known.js'
import { MemoryKv } from '../../machine/memory-view.js'
import type { Entry } from '../../../src/raft/types.js'
import type { KvChange, KvCommand, KvEvent, KvRow } from '../../../src/kv/commands/kv-types.js'
import type { Applied } from '../../machine/memory-view.js'

/** A committed command and its effect on the replayed state. */
export interface Step extends Applied { readonly command: KvCommand | undefined }

/** Replays the committed log of a group without disk, snapshots or restarts. The results of all members are compared with it. */
export class LogReplay {
  /** The commands that changed something, by revision. */
  readonly steps = new Map<number, Step>()
  /** The highest revision that any member has applied. */
  readonly applied: Known
  /** Index of the last entry that was replayed. */
  index = 0
  /** The last revision at which a new key may repeat a version, because the group had an older command set. */
  repeatsUpTo = 0
  private readonly kv = new MemoryKv()
  private readonly rows = new Map<string, Array<{ readonly revision: number, readonly row: KvRow | undefined }>>()

  constructor (now: () => number) { this.applied = new Known(now) }

  /** The last revision that was replayed. */
  get revision (): number { return this.kv.revision }
  get commandSet (): number { return this.kv.commandSet }
  get compacted (): number { return this.kv.view.compacted }
  get changes (): readonly KvChange[] { return this.kv.history }
  get keys (): IterableIterator<string> { return this.rows.keys() }
  /** The current state, for example with the rows of a queue. */
  get state (): MemoryKv { return this.kv }

  /** Runs the commands of the next entry. `after` is called for each of them. */
  run (entry: Entry, after: (step: Step) => void): void {
    if (entry.index !== this.index + 1) throw new Error(`entry ${entry.index} cannot be run after ${this.index}`)
    this.index = entry.index
    if (entry.kind === 'config') this.kv.configure(commandSetOf(decodeConfiguration(entry.data)))
    for (const bytes of commandsOf(entry)) {
      const command = decoded(bytes)
      const step = { ...this.kv.apply(bytes, entry.time), command }
      if (this.kv.commandSet < NEEDED_SETS.keyFloors) this.repeatsUpTo = step.revision
      if (step.isNew) this.steps.set(step.revision, step)
      for (const event of step.changes) this.note(step.revision, event)
      after(step)
    }
  }

  rowAt (key: string, revision: number): KvRow | undefined {
    return this.rows.get(key)?.findLast(known => known.revision <= revision)?.row
  }

  /** Returns the changes of a key after revision `after`, up to and including `to`. */
  changesOf (key: string, after: number, to: number): Array<{ readonly revision: number, readonly row: KvRow | undefined }> {
    return this.rows.get(key)?.filter(({ revision }) => revision > after && revision <= to) ?? []
  }

  private note (revision: number, event: KvEvent): void {
    const row = event.type === 'put' ? event.row : undefined
    const key = byteString(event.type === 'put' ? event.row.key : event.key)
    const known = this.rows.get(key)
    if (known === undefined) this.rows.set(key, [{ revision, row }])
    else known.push({ revision, row })
  }
}

/** Returns the commands of an entry, encoded: many for a bundle, and none if it is no command. */
export function commandsOf ({ kind, data }: Entry): Uint8Array[] {
  if (kind !== 'command') return []
  return isBundle(data) ? decodeBundle(data) : [data]
}

function decoded (bytes: Uint8Array): KvCommand | undefined {
  try {
    const command = decodeKvCommand(bytes)
    return command.type === 'owned' || command.type === 'stamped' ? decoded(command.command) : command
  } catch (error) {
    if (error instanceof KvCommandError) return undefined
    throw error
  }
}

/** Returns a row as text. Equal rows have equal texts. */
export function rowText (row: KvRow | undefined): string {
  if (row === undefined) return 'nothing'
  const { key, value, createRevision, modRevision, version, lease } = row
  return `${printable(key)} = ${valueText(value)} (version ${version}, made at ${createRevision}, written at ${modRevision}, lease ${lease})`
}

const valueText = (value: Uint8Array): string => value.length > 4_096 ? `${value.length} bytes with CRC ${crc32(value)}` : printable(value)

export function eventText (event: KvEvent): string {
  return event.type === 'put' ? `set ${rowText(event.row)}` : `delete ${printable(event.key)}`
}

export const printable = (bytes: Uint8Array): string => JSON.stringify(byteString(bytes))
