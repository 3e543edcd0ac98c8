import { inspect, isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { someOf } from '../support/steps.js'
import { delayed, Dice, drawValue, shapes, valibotOf, zodOf } from './shapes.js'
import type { Schema, Shape, Value } from './shapes.js'
import type { JsonView, WriteOptions } from '../../../src/index.js'
import type { World } from '../support/world.js'

/** A schema that was drawn. `checkMs` makes it asynchronous. */
export interface Kind { readonly shape: Shape, readonly library: 'zod' | 'valibot', readonly checkMs?: number }

export const kinds: fc.Arbitrary<Kind> = fc.record({
  shape: shapes, library: fc.constantFrom('zod', 'valibot'), checkMs: fc.constantFrom(undefined, undefined, undefined, 2)
})
export const seeds = fc.noShrink(fc.nat())
/** Draws how a write is sent. {@link route} makes options of it. */
export const routes = someOf({ signal: fc.constant(true), forward: fc.constant(true), peer: fc.constant(true) })

export function route (world: World, drawn: { signal?: boolean, forward?: boolean, peer?: boolean }): WriteOptions {
  const isClient = world.way === 'client'
  return {
    signal: drawn.signal === true ? new AbortController().signal : undefined,
    forward: isClient ? undefined : drawn.forward,
    peer: isClient && drawn.peer === true ? world.members[0].leader() : undefined
  }
}

export const show = (value: unknown): string => inspect(value, { depth: 8, breakLength: Infinity, compact: true })

/** Stand for the defaults that differ each time. */
const [ANY_ID, ANY_TIME] = ['any id', new Date(1).toJSON()]

/** A value that was written, and what each read of it must give. */
export interface Written {
  readonly kind: Kind
  expected: Value
}

export class Ledger {
  /** The keys that have a value of a drawn schema. */
  readonly keys = new Map<string, Written>()
  /** The date that transforms compute: next week. */
  readonly due = new Date(Date.now() + 7 * 86_400_000)
  #names = 0

  constructor (private readonly world: World) {}

  newName (): string { return `n${++this.#names}` }

  view (kind: Kind): JsonView<Value, Value> {
    const schema = this.#schemaOf(kind, () => crypto.randomUUID(), () => new Date().toJSON())
    return this.world.handle().json(kind.checkMs === undefined ? schema : delayed(schema, () => kind.checkMs ?? 0))
  }

  /** Returns an input with unknown fields, and what the schema makes of it. */
  draw (kind: Kind, seed: number, whole = false): Written & { readonly input: Value } {
    const input = drawValue(kind.shape, new Dice(seed), { unknown: true, whole })
    const { value } = this.#schemaOf(kind, () => ANY_ID, () => ANY_TIME)['~standard'].validate(structuredClone(input)) as Value
    return { kind, input, expected: value }
  }

  /** Checks a read. The first one shows the defaults that differ each time, and all later ones must have the same. */
  checkRead (where: string, written: Written, read: unknown): void {
    written.expected = withDefaults(written.expected, read)
    this.world.check('same value', isDeepStrictEqual(read, written.expected), () => `${where} gives ${show(read)} for ${show(written.expected)}`)
  }

  /** Checks that stored bytes have no field that the schema drops. */
  checkBytes (where: string, { expected }: Written, bytes: Uint8Array | undefined): void {
    const secrets = (text: string): string[] => (text.match(/secret \d+/g) ?? []).toSorted()
    const stored = new TextDecoder().decode(bytes)
    this.world.check('same value', isDeepStrictEqual(secrets(stored), secrets(JSON.stringify(expected))), () => `${where} has stored ${stored} for ${show(expected)}`)
  }

  /** Waits for the write of a valid value. */
  async accepted<T> (where: string, call: Promise<T>): Promise<T> {
    try {
      return await call
    } catch (error) {
      this.world.check('same value', !(error instanceof this.world.raftmesh.InvalidValueError), `${where} refuses a valid value: ${error}`)
      throw this.world.violations[0] ?? error
    }
  }

  #schemaOf ({ shape, library }: Kind, id: () => string, now: () => string): Schema {
    return (library === 'zod' ? zodOf : valibotOf)(shape, { id, now, due: this.due })
  }
}

function withDefaults (expected: Value, read: Value): Value {
  if (expected === ANY_ID) return typeof read === 'string' ? read : expected
  if (expected instanceof Date) return expected.toJSON() === ANY_TIME && read instanceof Date ? read : expected
  if (Array.isArray(expected)) return expected.map((part, i) => withDefaults(part, read?.[i]))
  if (typeof expected !== 'object') return expected
  return Object.fromEntries(Object.entries(expected).map(([name, part]) => [name, withDefaults(part, read?.[name])]))
}
