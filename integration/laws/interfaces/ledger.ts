import { inspect } from 'node:util'
import * as fc from 'fast-check'
import { Violation } from '../support/laws.js'
import type { Interfaces, Ran } from './interfaces.js'
import type { Cluster } from '../../../src/index.js'
import type { Law } from '../support/laws.js'

export const HOUR = 3_600_000

/** A value that was written. `ttl` is in ms, and at least an hour. */
export interface Written { readonly value: Buffer, readonly ttl?: number | undefined }

/** Records the writes of a run to its namespace. */
export class Ledger {
  /** By the key in hex, which sorts as the bytes do. */
  readonly keys = new Map<string, Written>()
  /** The kinds of other data, as a user would name them. */
  readonly recipes = new Set<string>()

  constructor (readonly cluster: Cluster) {}

  note (key: string | Buffer, value: string | Buffer, ttl?: number): void { this.keys.set(hex(key), { value: Buffer.from(value), ttl }) }

  namesWith (prefix: string): string[] { return [...this.keys.keys()].filter(name => name.startsWith(hex(prefix))).sort() }

  /** Checks that a namespace has exactly the keys that were written, with their values and ttls. */
  async checkAll (law: Law, after: string, cluster = this.cluster): Promise<void> {
    const rows = await Array.fromAsync(cluster.rows({ ttls: true, limit: 10_000 }))
    for (const { key, value, ttl } of rows) {
      const written = this.keys.get(hex(key))
      const isSame = written !== undefined && written.value.equals(value) && Math.abs((ttl ?? 0) - (written.ttl ?? 0)) < HOUR / 2
      check(law, isSame, () => `after ${after}, ${show(key)} has ${show(value)} and the ttl ${ttl}, but ${inspect(written)} was written`)
    }
    check(law, rows.length === this.keys.size, () => `after ${after}, there are ${rows.length} keys of ${this.keys.size}`)
  }
}

export const hex = (bytes: string | Uint8Array): string => Buffer.from(bytes).toString('hex')
export const show = (bytes: string | Uint8Array): string => JSON.stringify(Buffer.from(bytes).toString().slice(0, 60))

export function check (law: Law, holds: boolean, what: () => string): void { if (!holds) throw new Violation(law, what()) }

/** Returns the result of a command that was used as the manual says. */
export function succeeded (ran: Ran, what: string): Ran {
  check('no guess', ran.isOk, () => `${what} has failed: ${ran.err}`)
  return ran
}

export type Step = fc.Arbitrary<fc.AsyncCommand<Ledger, Interfaces>>

export function step<Drawn> (name: string, drawn: fc.Arbitrary<Drawn>, run: (ledger: Ledger, all: Interfaces, drawn: Drawn) => Promise<void>): Step {
  return drawn.map(value => ({
    check: () => true,
    run: async (ledger, all) => { await run(ledger, all, value) },
    toString: () => `\n  ${name} ${inspect(value, { depth: 4, breakLength: Infinity, maxStringLength: 60 })}`
  }))
}

/** Texts that some layer may take for something else: a flag, a path, a number, JSON, base64 or an escape. */
const TRICKY = [
  '-x', '--json', '.', '..', 'a/../b', 'a//b', '/', '%2F', '%', 'a+b c', '?x=1#y', '007', '1e3', 'null', '{"a": 1.10}', 'YQ==', '\ufeffä', 'a\r\n', '\\n', '~/a'
]

export const text = fc.oneof(fc.constantFrom(...TRICKY), fc.string({ unit: 'grapheme', minLength: 1, maxLength: 8 })).filter(each => !each.includes('\0') && each !== '-')
export const bytes = fc.oneof(text.map(each => Buffer.from(each)), fc.uint8Array({ maxLength: 12 }).map(each => Buffer.from(each)))
export const key = bytes.filter(each => each.length > 0 && each[0] !== 0)
