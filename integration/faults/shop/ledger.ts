import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import type { Entry } from './app/types.js'

export type EntryOf<T extends Entry['type']> = Extract<Entry, { type: T }>

export const entriesOf = <T extends Entry['type']>(entries: readonly Entry[], type: T): Array<EntryOf<T>> => {
  return entries.filter((entry): entry is EntryOf<T> => entry.type === type)
}

/** Reads the file to which all replicas append their notes. */
export class Ledger implements Disposable {
  readonly #entries: Entry[] = []
  readonly #file: number
  #position = 0

  constructor (readonly path: string) { this.#file = openSync(path, 'a+') }

  get entries (): readonly Entry[] {
    const buffer = Buffer.alloc(fstatSync(this.#file).size - this.#position)
    const bytes = buffer.subarray(0, readSync(this.#file, buffer, 0, buffer.length, this.#position))
    const whole = bytes.subarray(0, bytes.lastIndexOf('\n') + 1)
    this.#position += whole.length
    for (const line of whole.toString().split('\n')) if (line !== '') this.#entries.push(JSON.parse(line) as Entry)
    return this.#entries
  }

  last<T extends Entry['type']> (type: T, test: (entry: EntryOf<T>) => boolean = () => true): EntryOf<T> | undefined {
    return this.entries.findLast((entry): entry is EntryOf<T> => entry.type === type && test(entry as EntryOf<T>))
  }

  [Symbol.dispose] (): void { closeSync(this.#file) }
}
