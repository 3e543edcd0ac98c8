import { randomUUID } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { z as z3 } from 'zod/v3'
import { InvalidValueError } from '../../../../src/errors.js'
import { job, led } from '../../../recipes/cron/support.js'
import type { StandardSchema } from '../../../../src/recipes/json-types.js'
import type { Led } from '../../../recipes/cron/support.js'

let { world, leader: kv, scheduler } = {} as Led
beforeEach(() => { ({ world, leader: kv, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

// oxlint-disable-next-line typescript/no-explicit-any -- The rows of one table have values of many types.
type Value = any
type Schema = StandardSchema<Value, Value>
type Change = (value: Value) => unknown

const stored = async (): Promise<unknown> => await world.run(kv.json().get('k'))
async function written (schema: Schema, value: unknown): Promise<unknown> {
  await world.run(kv.json(schema).set('k', value))
  return await stored()
}

class User { constructor (readonly name: string) {} get initial (): string { return this.name[0] } }
class Wrapper {
  readonly #data: unknown
  constructor (data: unknown) { this.#data = data }
  data (): unknown { return this.#data }
}

describe.each([['zod 4', z], ['zod 3', z3 as unknown as typeof z]])('with %s', (_, z) => {
  const [name, cents, id] = [z.string(), z.number().transform(n => 100 * n), z.string().default(() => randomUUID())]
  const named = z.object({ name })
  const renamed = z.object({ first_name: name, nick: name.optional(), age: z.number().default(0) })
    .transform(user => ({ firstName: user.first_name, nickName: user.nick, age: user.age }))
  const totalled = z.object({ price: cents, count: z.number().default(1) }).transform(line => ({ ...line, total: line.price * line.count }))
  const password = 'secret'

  describe('a write', () => {
    it.each<[string, Schema, unknown, unknown]>([
      ['without an unknown field', named, { name: 'a', password }, { name: 'a' }],
      ['without nested ones', z.object({ all: z.array(named), by: z.record(name, named) }),
        { all: [{ name: 'a' }, { name: 'b', password }], by: { c: { name: 'c', password } }, x: { y: 1 } },
        { all: [{ name: 'a' }, { name: 'b' }], by: { c: { name: 'c' } } }],
      ['without the field of another option', z.union([z.object({ n: z.number(), password: name }), named]), { name: 'a', password }, { name: 'a' }],
      ['without a field that only a copy has read', z.preprocess(user => ({ ...user as object }), named), { name: 'a', password }, { name: 'a' }],
      ['with the fields of a loose object', named.passthrough(), { name: 'a', x: 1 }, { name: 'a', x: 1 }],
      ['with a field that takes anything', z.object({ a: z.unknown() }).transform(({ a }) => ({ b: a })), { a: { x: 1 }, password }, { a: { x: 1 } }],
      ['under its own names', renamed, { first_name: 'a', nick: 'b', password }, { first_name: 'a', nick: 'b', age: 0 }],
      ['under the names before a preprocess', z.preprocess((user: Value) => ({ firstName: user.first_name ?? user.firstName }), z.object({ firstName: name })),
        { first_name: 'a', password }, { first_name: 'a' }],
      ['with a field that a transform hides', z.object({ name, admin: z.boolean().optional() }).transform(({ name }) => ({ name })),
        { name: 'a', admin: false }, { name: 'a', admin: false }],
      ['without transformed or computed values', totalled, { price: 4 }, { price: 4, count: 1 }],
      ['without a field that a transform overwrites', totalled, { price: 4, total: 1 }, { price: 4, count: 1 }],
      ['with a value whose transform is random', z.object({ a: z.coerce.string().optional().transform(() => randomUUID()) }), { a: 'b' }, { a: 'b' }],
      ['without a computed field of a loose object', named.passthrough().transform(user => ({ ...user, n: 1 })), { name: 'a' }, { name: 'a' }],
      ['without a computed time', named.transform(user => ({ ...user, at: performance.now() })), { name: 'a', password }, { name: 'a' }],
      ['without the transform of a default', z.object({ n: z.number().default(1).transform(n => 100 * n) }), {}, {}],
      ['with the text of a date', z.object({ at: name.transform(text => new Date(text)) }), { at: '2030-01-01', password }, { at: '2030-01-01' }],
      ['of an instance', named.transform(({ name }) => new User(name)), { name: 'a', password }, { name: 'a' }],
      ['of a map', z.array(named).transform(all => new Map(all.map(one => [one.name, one]))), [{ name: 'a', password }], [{ name: 'a' }]],
      ['whole if the output may hold it', z.unknown().transform(data => new Wrapper(data)), { a: 1 }, { a: 1 }],
      ['whole if its names count', z.any().transform(data => Object.keys(data)), { a: 1 }, { a: 1 }],
      ['without the default of another element', z.array(z.object({ n: z.number(), tag: name.optional() })).transform(all => all.toSorted((a, b) => a.n - b.n)),
        [{ n: 2 }, { n: 1, tag: 'x' }], [{ n: 2 }, { n: 1, tag: 'x' }]],
      ['after an asynchronous check', renamed.refine(async () => true), { first_name: 'a', password }, { first_name: 'a', age: 0 }]
    ])('stores the input %s', async (_, schema, value, expected) => { expect(await written(schema, value)).toStrictEqual(expected) })

    it('fixes random defaults and times, also nested ones', async () => {
      const schema = z.object({
        id, lines: z.array(z.object({ id, price: cents })), either: z.union([z.number(), z.object({ id })]),
        at: z.coerce.date().default(() => new Date()), ms: z.number().default(Date.now).transform(ms => new Date(ms))
      })
      const [text, number] = [expect.any(String), expect.any(Number)]
      expect(await written(schema, { lines: [{ price: 1 }, { price: 2, id: 'own' }], either: {}, _id: 'unknown' }))
        .toEqual({ id: text, lines: [{ id: text, price: 1 }, { id: 'own', price: 2 }], either: { id: text }, at: text, ms: number })
      const read = await world.run(kv.json(schema).get('k'))
      expect([read, read?.at]).toEqual([await world.run(kv.json(schema).get('k')), expect.any(Date)])
    })

    it.each<[string, Schema]>([
      ['in seconds', z.number().default(() => Math.floor(Date.now() / 1000)).transform(seconds => new Date(1000 * seconds))],
      ['inside an object', z.number().default(() => Date.now() + 60_000).transform(ms => ({ ms }))]
    ])('fixes a time %s behind a transform', async (_, at) => {
      expect(await written(z.object({ at: at as never }), {})).toEqual({ at: expect.any(Number) })
    })

    it('fixes a time that the schema renames, but none that it computes', async () => {
      const renaming = z.object({ gone: z.number().optional(), made: z.number().default(Date.now) }).transform(({ made }) => ({ at: made }))
      expect(await written(renaming, {})).toEqual({ made: expect.any(Number) })
      expect(await written(z.object({ gone: z.number().optional() }).transform(() => ({ at: Date.now() })), {})).toEqual({})
    })

    it('stores a default, whatever its date, and takes a date that the schema computes', async () => {
      const at = z.number().default(() => Date.now() + 1e12).transform(ms => new Date(ms))
      expect(await written(z.object({ at }), {})).toEqual({ at: expect.any(Number) })
      const inDays = (days: number): Date => new Date(Date.now() + days * 86_400_000)
      expect(await written(named.strict().transform(row => ({ ...row, due: inDays(7) })), { name: 'a' })).toEqual({ name: 'a' })
      expect(await written(z.object({ due: z.number().default(7).transform(inDays) }), {})).toEqual({})
    })

    it('takes a Date only if it reads as that Date', async () => {
      const at = new Date(0)
      expect(await written(z.object({ at: z.coerce.date() }), { at })).toEqual({ at: at.toJSON() })
      expect(await written(z.object({ at: name.transform(text => new Date(text)) }), { at })).toEqual({ at: at.toJSON() })
      expect(await written(z.coerce.date(), at)).toBe(at.toJSON())
      for (const field of [name, z.unknown(), z.date()]) await expect(written(z.object({ at: field }), { at })).rejects.toThrow(InvalidValueError)
    })

    it('fixes a default that the schema spells in another way', async () => {
      const schema = z.object({ _id: id, made_at: z.number().default(Date.now) }).transform(row => ({ id: row._id, madeAt: row.made_at }))
      expect(await written(schema, {})).toEqual({ _id: expect.any(String), made_at: expect.any(Number) })
    })

    it.each<[string, Schema]>([
      ['behind a transform', z.object({ id: id.transform(id => `user-${id}`) })], ['that is renamed', z.object({ key: id }).transform(({ key }) => ({ id: key }))],
      ['that JSON has no form for', z.object({ id: z.date().default(() => new Date()) })]
    ])('refuses a changing default %s', async (_, schema) => {
      await expect(written(schema, {})).rejects.toThrow(/^The value of "k" would be different at each read, because the schema makes "id" anew/)
    })

    it('does so for every kind of value', async () => {
      const [json, value] = [kv.json(z.object({ name, id })), { name: 'a', password }]
      await world.run(Promise.all([
        json.batch([{ type: 'set', key: 'a', value }]), json.update('b', () => value), json.queue('q').push(value), json.queue('q').pushMany([{ value }]),
        json.txn({ then: [{ type: 'set', key: 'c', value }, { type: 'append', prefix: 'd', value }, { type: 'push', queue: 'q', value }] }),
        json.cron.add({ ...job(), data: value })
      ]))
      const found = [
        ...[...(await world.run(kv.scan())).rows, ...await world.run(kv.queue('q').peek())].map(({ value }) => value),
        (await world.run(kv.cron.get('j')))?.data
      ]
      expect(found.map(bytes => JSON.parse(new TextDecoder().decode(bytes)))).toEqual(Array(8).fill({ name: 'a', id: expect.any(String) }))
    })

    it('matches a comparison with the same input', async () => {
      const [json, value] = [kv.json(renamed), { first_name: 'a', password }]
      await world.run(json.set('k', value))
      expect(await world.run(json.txn({ compare: [{ key: 'k', value }] }))).toMatchObject({ succeeded: true })
    })
  })

  describe('update', () => {
    const priced = z.object({ name, price: cents })
    const [a, b] = [{ name: 'a', price: 1, x: 'of a' }, { name: 'b', price: 2, x: 'of b' }]
    const sorted = z.array(priced).transform(all => all.toSorted((one, other) => one.price - other.price))
    const user = z.object({ name, role: name, active: z.boolean() })
    const [users, dated, ranked] = [z.array(user), z.object({ at: z.coerce.date() }), z.array(z.object({ id: z.number(), at: z.number() }))]
    const active = users.transform(all => all.filter(one => one.active))
    const eve = { name: 'eve', role: 'user', active: true }
    const [ann, bob, old] = ['ann', 'bob', 'old'].map(name => ({ ...eve, name, active: name !== 'old', hash: `of ${name}` }))
    const current = z.object({ v: z.literal(2), price: z.number(), note: name.optional() })
    const migrated = z.union([current, z.object({ v: z.literal(1), price: cents }).transform(row => ({ ...row, v: 2 }))])
    const caught = z.object({ role: z.enum(['guest', 'admin']).catch('guest') })
    const shape = z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('dot') }), z.object({ kind: z.literal('square'), side: z.number() }), z.object({ kind: z.literal('any'), side: z.number().optional() })
    ])
    const tags = z.array(name).transform(all => [...new Set(all.map(tag => tag.toLowerCase()))])
    const raise: Change = row => ({ ...row, price: row.price + 1 })
    const promote: Change = all => { all[0].role = 'admin'; return all }
    async function updated (schema: Schema, before: unknown, change: Change): Promise<unknown> {
      await world.run(kv.json().set('k', before))
      const result = await world.run(kv.json(schema).update('k', change))
      expect(result).toEqual(await world.run(kv.json(schema).get('k')))
      return await stored()
    }

    it.each<[string, Schema, unknown, Change, unknown]>([
      ['another field', priced, a, line => ({ ...line, name: 'c' }), { ...a, name: 'c' }],
      ['a field in place', priced, a, line => Object.assign(line, { name: 'c' }), { ...a, name: 'c' }],
      ['nothing', cents, 4, price => price, 4],
      ['a field to an input of another type', z.object({ at: name.transform(text => new Date(text)) }), { at: '2030' }, () => ({ at: '2031' }), { at: '2031' }],
      ['a field that the schema trims', priced.extend({ name: name.trim() }), a, line => ({ ...line, name: ' c ' }), { ...a, name: ' c ' }],
      ['a date', dated, { at: 5, x: 1 }, row => ({ ...row, at: new Date(0) }), { at: new Date(0).toJSON(), x: 1 }],
      ['a date in place', dated, { at: 5 }, row => { row.at.setTime(0); return row }, { at: new Date(0).toJSON() }],
      ['a value that a union migrates', migrated, { v: 1, price: 2, x: 1 }, raise, { v: 2, price: 201, x: 1 }],
      ['a value that a preprocess migrates', z.preprocess((old: Value) => old.v === 1 ? { ...old, v: 2, price: 100 * old.price } : old, current),
        { v: 1, price: 2, x: 1 }, raise, { v: 2, price: 201, x: 1 }],
      ['a field that only the new version has', migrated, { v: 1, price: 2 }, row => ({ ...row, note: 'n' }), { v: 2, price: 200, note: 'n' }],
      ['a field with a fallback to another value', caught, { role: 'owner' }, () => ({ role: 'admin' }), { role: 'admin' }],
      ['an element of a filtered list', active, [old, ann, bob], promote, [old, { ...ann, role: 'admin' }, bob]],
      ['an element before a filtered one', active, [ann, old], promote, [{ ...ann, role: 'admin' }, old]],
      ['an element that the schema has moved', sorted, [b, a], all => [{ ...all[0] }], [a]],
      ['a list that the schema sorts by a new element', users.transform(all => all.toSorted((x, y) => y.name.localeCompare(x.name))), [bob, ann],
        all => [...all, eve], [bob, ann, eve]],
      ['copies of the elements', users, [ann, bob], all => all.map((one: object) => ({ ...one, role: 'x' })), [{ ...ann, role: 'x' }, { ...bob, role: 'x' }]],
      ['the places of copies', z.record(name, user), { a: ann, b: bob }, all => ({ a: { ...all.b }, b: { ...all.a } }), { a: bob, b: ann }],
      ['the list of a copy', z.object({ todo: z.array(priced), done: z.array(priced) }), { todo: [a, b], done: [] },
        ({ todo }) => ({ todo: todo.slice(1), done: [{ ...todo[0] }] }), { todo: [b], done: [a] }],
      ['the list of a changed copy', z.object({ todo: users, done: users }), { todo: [ann], done: [] },
        ({ todo }) => ({ todo: [], done: [{ ...todo[0], active: false }] }), { todo: [], done: [{ ...ann, active: false }] }],
      ['the numbers of the remaining elements', ranked, [{ id: 1, at: 0, x: 1 }, { id: 2, at: 1, x: 2 }],
        all => all.slice(1).map((one: object, at: number) => ({ ...one, at })), [{ id: 2, at: 0, x: 2 }]],
      ['an element without hidden data to another', users, [eve], () => [{ ...eve, name: 'c' }], [{ ...eve, name: 'c' }]],
      ['no field that the schema drops', priced, a, line => ({ ...line, password, x: 1 }), a],
      ['an optional field to none', z.object({ name: name.optional() }), a, ({ name: _, ...rest }) => rest, { price: 1, x: 'of a' }],
      ['a field beside a date', z.object({ name, at: z.coerce.date() }), { name: 'a', at: 5 }, row => ({ ...row, name: 'c' }), { name: 'c', at: 5 }],
      ['a field beside a URL', z.object({ name, at: name.transform(url => new URL(url)) }), { name: 'a', at: 'a:b' }, row => ({ ...row, name: 'c' }), { name: 'c', at: 'a:b' }],
      ['a field of an instance', named.transform(({ name }) => new User(name)), a, user => Object.assign(user, { name: 'c' }), { ...a, name: 'c' }],
      ['a field beside renamed ones', renamed, { first_name: 'a', x: 1 }, user => ({ ...user, age: 3 }), { first_name: 'a', age: 3, x: 1 }],
      ['all renamed fields to a new input', renamed, { first_name: 'a', nick: 'b' }, () => ({ first_name: 'c' }), { first_name: 'c', age: 0 }],
      ['the source of a computed field', totalled, { price: 4 }, line => ({ ...line, count: 2 }), { price: 4, count: 2 }],
      ['the place of an object', z.record(name, priced), { a, b }, all => ({ c: all.a, a: all.b }), { c: a, a: b }],
      ['the order of elements', z.array(priced), [a, b], all => all.reverse(), [b, a]],
      ['the first element to none', z.array(priced), [a, b], all => all.slice(1), [b]],
      ['the list by a new element', users, [ann, bob], all => [eve, ...all], [eve, ann, bob]],
      ['a list of transformed numbers', z.array(cents), [1, 100], all => all.toReversed(), [100, 1]],
      ['a list by a copy', z.array(priced), [a], all => [...all, { ...all[0], name: 'c' }], [a, { ...a, name: 'c' }]],
      ['the name in a copy', sorted, [b, a], all => [{ ...all[0], name: 'c' }, all[1]], [{ ...a, name: 'c' }, b]],
      ['the oldest element to none, and adds one', users, [ann, bob], all => [...all.slice(1), eve], [bob, eve]],
      ['an object to a new one, and moves the old one', z.record(name, named), { a }, all => ({ a: { name: 'c' }, b: all.a }), { a: { name: 'c' }, b: a }],
      ['two objects to one', z.record(name, named), { a, b: { name: 'b', y: 1 } }, all => ({ c: { ...all.a, ...all.b } }), { c: { ...a, name: 'b', y: 1 } }],
      ['a frozen object', z.object({ owner: named.readonly() }).readonly(), { owner: a }, ({ owner }) => ({ owner: { ...owner, name: 'c' } }), { owner: { ...a, name: 'c' } }],
      ['a variant to another', shape, { kind: 'square', side: 2, x: 1 }, row => ({ ...row, kind: 'dot' }), { kind: 'dot', x: 1 }],
      ['a list by a repeat', tags, ['a'], all => [...all, 'a'], ['a', 'a']],
      ['a repeated element to none', tags, ['a', 'A', 'a', 'b'], all => all.slice(1), ['b']],
      ['a field beside a reversed list', z.object({ name, all: z.array(z.number()).transform(all => all.toReversed()) }), { name: 'a', all: [1, 2] },
        row => ({ ...row, name: 'c' }), { name: 'c', all: [1, 2] }],
      ['a sorted list', z.array(z.number()).transform(all => all.toSorted()), [3, 1, 2], all => [...all.slice(0, 2), 0], [1, 2, 0]]
    ])('changes %s, and keeps the rest', async (_, schema, before, change, expected) => {
      expect(await updated(schema, before, change)).toStrictEqual(expected)
    })

    it.each<[string, Schema, unknown, Change]>([
      ['the whole value', named, a, () => ({ name: 'a' })],
      ['an element with another id', ranked, [{ id: 1, at: 0, x: 1 }], () => [{ id: 2, at: 0 }]],
      ['an element with the same id', ranked, [{ id: 1, at: 0 }, { id: 2, at: 0, x: 1 }], ([one]) => [one, { id: 2, at: 1 }]],
      ['a deep copy', users, [ann, bob], all => structuredClone(all)],
      ['an object with a field that a transform hides', user.transform(({ name, role }) => ({ name, role })), eve, () => ({ ...eve, name: 'c' })]
    ])('names the spread and set if a new object replaces %s', async (_, schema, before, change) => {
      await expect(updated(schema, before, change)).rejects.toThrow(/a new object takes the place .* spread, .* with set$/)
      expect(await stored()).toEqual(before)
    })

    it('stores the default that its function has seen', async () => {
      let seen: unknown
      expect(await updated(z.object({ id }), {}, row => seen = row)).toEqual(seen)
    })

    it.each<[string, Schema, unknown, Change]>([
      ['a renamed field', renamed, { first_name: 'a' }, user => ({ ...user, firstName: 'b' })],
      ['a renamed field to none', renamed, { first_name: 'a', nick: 'b' }, user => ({ ...user, nickName: undefined })],
      ['a computed field', totalled, { price: 4 }, line => ({ ...line, total: 1 })],
      ['a number that would be transformed again', priced, a, raise],
      ['such a number that was 0', priced, { name: 'a', price: 0 }, raise],
      ['a renamed field that was missing', renamed, { first_name: 'a' }, user => ({ ...user, nickName: 'b' })],
      ['an element to one that may be its copy', users, [ann, bob], all => { all.pop(); all.push(eve); return all }],
      ['an element to one that may be its changed copy', users, [ann, bob], all => [all[0], { name: 'eve', role: 'guest', active: false }]],
      ['an object to one that may be its copy', z.object({ owner: named }), { owner: a }, () => ({ owner: { name: 'c' } })],
      ['copies without a name', z.array(z.object({ on: z.boolean() })), [{ on: true, x: 1 }, { on: false, x: 2 }], all => all.map(({ on }: Value) => ({ on: !on }))],
      ['a field to the fallback that it shows', caught, { role: 'owner' }, row => ({ ...row, role: 'guest' })],
      ['a field to a value that reads as the fallback', caught, { role: 'admin' }, () => ({ role: 'owner' })],
      ['a part of a fallback', z.object({ s: z.object({ a: z.literal('x'), n: z.number() }).catch(() => ({ a: 'x' as const, n: 0 })) }),
        { s: { a: 'y', n: 5, more: 1 } }, row => { row.s.n++; return row }],
      ['a list that is a fallback', z.array(z.literal('a')).catch([]), ['a', 'b'], all => [...all, 'a']],
      ['a filtered list of transformed numbers', z.array(cents).transform(all => all.filter(n => n > 0)), [0, 1], all => [...all, 2]],
      ['a list by a new object with such a number', z.array(priced), [a], all => [...all, { name: 'c', price: 5 }]],
      ['a list that each read reverses', z.array(z.number()).transform(all => all.toReversed()), [1, 2], all => [...all, 3]],
      ['a variant to one that would show a hidden field', shape, { kind: 'dot', side: 9 }, row => ({ ...row, kind: 'any' })]
    ])('refuses to change %s', async (_, schema, before, change) => {
      await expect(updated(schema, before, change)).rejects.toMatchObject({ name: 'InvalidValueError', key: 'k' })
      expect(await stored()).toEqual(before)
    })
  })
})

describe('the work for a value with a schema', () => {
  const tree: Schema = z.lazy(() => z.object({ n: z.number().default(0), tag: z.string().trim(), kids: z.array(tree as never) }))
  const leaf = (): object => ({ tag: ' a ', x: 1, kids: [] })
  const deep = (size: number): object => size === 0 ? leaf() : { ...leaf(), kids: [deep(size - 1)] }
  const wide = (size: number): object => ({ ...leaf(), kids: Array.from({ length: size }, leaf) })

  it.each([['depth', deep], ['size', wide]])('needs no more runs of the schema with its %s', async (_, make) => {
    const runsFor = async (size: number): Promise<number> => {
      const validate = vi.fn(tree['~standard'].validate)
      await world.run(kv.json().set('k', make(size)))
      await world.run(kv.json<Value>({ '~standard': { version: 1, validate } }).update('k', root => ({ ...root, n: 1 })))
      expect(JSON.stringify(await stored()).split('"x":1')).toHaveLength(size + 2)
      return validate.mock.calls.length
    }
    expect(await runsFor(300)).toBe(await runsFor(150))
  })
})

describe('a number of another program', () => {
  it.each([
    '1234567890123456789', '-9007199254740993', '9223372036854775808', '9007199254740993.0', '1.234567890123456789e18', '0.1234567890123456789', '1e400', '1E-400'
  ])('is refused if it would be rounded: %s', async number => {
    await world.run(kv.set('k', `{"n":${number}}`))
    await expect(world.run(kv.json(z.object({})).update('k', value => ({ ...value })))).rejects.toThrow(InvalidValueError)
    await expect(stored()).rejects.toThrow(`cannot be read exactly (${number} would become`)
  })

  it.each([
    '9007199254740992', '1000000000000000000000', '0.30000000000000004', '0.10000000000000001', '1.50000000000000000000', '1e+308', '-0.0e-400', '"1e400 \\" 1234567890123456789"'
  ])('is read if a double holds it: %s', async number => {
    await world.run(kv.set('k', number))
    expect(await stored()).toBe(JSON.parse(number))
  })
})
