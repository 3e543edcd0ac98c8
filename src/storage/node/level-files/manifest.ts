import { concatAll } from '../../../base/bytes.js'
import { CodecError } from '../../../base/codec.js'
import { KEY_SUFFIX, LevelReader, userKey } from './level-reader.js'

/** A table file that belongs to the database. */
export interface Table {
  readonly number: number
  readonly size: number
  /** Its first and last key. */
  readonly first: Uint8Array
  readonly last: Uint8Array
}

/** The files that LevelDB needs. */
export interface Manifest {
  /** Number of the oldest `.log` file whose batches are not in a table yet. 0 if there is none. */
  readonly firstLog: number
  readonly tables: readonly Table[]
  /** The keys at which the compactions of the levels have ended, in all records. */
  readonly compactPointers: readonly Uint8Array[]
}

/** The fields of a record (version_edit.cc). */
const Field = {
  comparator: 1, logNumber: 2, nextFile: 3, lastSequence: 4, compactPointer: 5, deletedFile: 6, newFile: 7, previousLog: 9
} as const

/**
 * Returns the state after all records of a MANIFEST.
 *
 * @throws CodecError
 */
export function readManifest (records: Iterable<Uint8Array>): Manifest {
  let firstLog = 0
  const tables = new Map<number, Table>()
  const compactPointers: Uint8Array[] = []
  for (const record of records) {
    for (const reader = new LevelReader(record); reader.left > 0;) {
      const field = reader.varint()
      // These begin with a level of the tree.
      if (field === Field.compactPointer || field === Field.deletedFile || field === Field.newFile) reader.varint()
      switch (field) {
        case Field.comparator: reader.slice(); break
        case Field.compactPointer: compactPointers.push(userKey(reader.slice())); break
        case Field.nextFile: case Field.lastSequence: case Field.previousLog: reader.varint(); break
        case Field.logNumber: firstLog = reader.varint(); break
        // A record that moves a table to another level deletes it first.
        case Field.deletedFile: tables.delete(reader.varint()); break
        case Field.newFile: {
          const number = reader.varint()
          tables.set(number, { number, size: reader.varint(), first: userKey(reader.slice()), last: userKey(reader.slice()) })
          break
        }
        default: throw new CodecError(`a record has the unknown field ${field}`)
      }
    }
  }
  return { firstLog, tables: [...tables.values()], compactPointers }
}

const LEVELS = 7

/** Returns a record that lets the next compaction of each level begin at its first table. */
export function resetCompactPointers (): Uint8Array {
  // The empty key, with sequence number 0.
  const key = new Uint8Array(KEY_SUFFIX)
  return concatAll(Array.from({ length: LEVELS }, (_, level) => Uint8Array.of(Field.compactPointer, level, key.length, ...key)))
}

/** Returns the name of a numbered file of LevelDB. */
export const fileName = (number: number, extension: 'log' | 'ldb'): string => `${String(number).padStart(6, '0')}.${extension}`
