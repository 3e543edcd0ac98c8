import * as fc from 'fast-check'
import type { BytesMirror } from '../../../src/index.js'

export const PROGRAMS = 2
export const program = fc.nat(PROGRAMS - 1)

export interface Setting { readonly retain: number, readonly history: number | undefined }

/** An acknowledged write. Values are in hex, and undefined for a deletion. */
export interface Write {
  /** Differs between all writes of a run. */
  readonly id: number
  /** Number of the group that the write's group descends from. */
  readonly founding: number
  readonly revision: number
  readonly key: string
  readonly value: string | undefined
}

export interface ConfigWrite extends Write { readonly version: number, readonly metadata: Record<string, string> }

/** The writes of the present group. A backup copies them. */
export class Data {
  /** The key of an event is the name of its log. */
  readonly events: Write[] = []
  /** By the name of a log: `trim` has asked for the deletion of the events before this index. */
  readonly trimmedBefore: Record<string, number> = {}
  readonly configs: ConfigWrite[] = []
  readonly changes: Write[] = []
  /** No watch needs to begin at this revision or before. */
  compacted = 0

  constructor (readonly founding: number) {}
}

/** A stream that a program has open. */
export interface Reader {
  /** Reads all that is due, and checks it. Returns false if the stream has ended. */
  catchUp: () => Promise<boolean>
  close: () => Promise<unknown>
}

export class Ledger {
  data = new Data(0)
  foundings = 1
  readonly backups: Array<{ readonly bytes: Uint8Array[], readonly data: Data }> = []
  /** The writes of all groups, as programs remember them outside of any group. */
  readonly saved = { events: [] as Write[], configs: [] as ConfigWrite[], changes: [] as Write[] }
  readonly readers = new Set<Reader>()
  readonly mirrors = new Set<{ readonly program: number, readonly prefix: string, readonly mirror: BytesMirror }>()
  /** The messages of each topic, and the emitted events of each log. */
  readonly messages = new Map<string, string[]>()
  /** Counts the faults in which messages may be lost. */
  faults = 0
  readonly #over = new AbortController()
  #ids = 0

  constructor (readonly setting: Setting) {}

  get signal (): AbortSignal { return this.#over.signal }

  abort (): void { this.#over.abort() }

  /** Returns a value, which is unique unless it is empty. */
  value ({ form, size }: Shape): string | Uint8Array {
    const text = `${++this.#ids}\0é`.padEnd(size, '.')
    return form === 'empty' ? '' : form === 'text' ? text : Buffer.concat([Uint8Array.of(0xff), Buffer.from(text)])
  }

  write (key: string, value: string | Uint8Array | undefined, revision: number): Write {
    return { id: ++this.#ids, founding: this.data.founding, revision, key, value: value === undefined ? undefined : hex(value) }
  }

  async catchUp (nth: number): Promise<void> {
    const reader = [...this.readers][nth % this.readers.size]
    if (await reader.catchUp()) return
    this.readers.delete(reader)
    await reader.close()
  }

  /** Lets all readers catch up, and closes them. */
  async closeReaders (): Promise<void> {
    for (const reader of this.readers) {
      await reader.catchUp()
      await reader.close()
    }
    for (const { mirror } of this.mirrors) await mirror.close()
    this.readers.clear()
    this.mirrors.clear()
  }
}

export interface Shape { readonly form: 'text' | 'bytes' | 'empty', readonly size: number }

export const shape: fc.Arbitrary<Shape> = fc.record({ form: fc.constantFrom('text', 'text', 'bytes', 'empty'), size: fc.nat(40) })

/** Draws a number of values. Some amounts pass the usual pages, in number or in bytes. */
export const amount = fc.oneof(
  { weight: 30, arbitrary: fc.record({ count: fc.integer({ min: 1, max: 12 }), shape }) },
  { weight: 4, arbitrary: fc.record({ count: fc.constantFrom(101, 250), shape }) },
  { weight: 1, arbitrary: fc.record({ count: fc.constant(1_030), shape }) },
  { weight: 1, arbitrary: fc.constant({ count: 5, shape: { form: 'bytes', size: 300_000 } as Shape }) }
)

export const hex = (value: string | Uint8Array): string => Buffer.from(value).toString('hex')

/** Picks from a list by a drawn number. A small number picks a recent entry. */
export const pick = <T>(list: readonly T[], nth: number): T | undefined => list.at(-1 - nth % list.length)

export const nth = fc.oneof(fc.nat(3), fc.nat(2_000))
