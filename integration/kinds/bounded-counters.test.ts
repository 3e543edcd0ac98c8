import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { InvalidArgumentError, InvalidValueError, OutOfBoundsError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { Client, Cluster } from '../../src/index.js'

const NS = '/raft/stock'

describe.each(KINDS)('a node of %s', kind => {
  let nodes: Nodes
  const handles = {} as { member: Cluster, client: Client }

  beforeAll(async () => {
    nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    handles.member = await node.join(NS, ALONE) as Cluster
    handles.client = node.client(NS)
  }, WAIT.timeout)
  afterAll(async () => { await nodes[Symbol.asyncDispose]() })

  it.each(['member', 'client'] as const)('sells no more than the stock through a %s, and harms no other write of the bundle', async name => {
    const kv = handles[name]
    await kv.set(name, '3')
    const sales = await Promise.allSettled([0, 1, 2, 3, 4].flatMap(i => [kv.increment(name, -1, { min: 0 }), kv.set(`${name}/${i}`, 'v')]))
    const errors = sales.filter(sale => sale.status === 'rejected').map(({ reason }) => reason as OutOfBoundsError)
    expect(errors.map(error => [error instanceof OutOfBoundsError, error.outcome, error.key])).toEqual(Array(2).fill([true, 'refused', name]))
    expect(errors[0].message).toContain(`Cannot add -1 to "${name}", because it would fall below the min of 0`)
    expect([await kv.getText(name), (await kv.keys({ prefix: `${name}/` })).length]).toEqual(['0', 5])
  })

  it('limits only the direction of each bound', async () => {
    const view = handles.member.json()
    await view.set('outside', -5)
    expect((await view.increment('outside', 1, { min: 0, max: 9 })).value).toBe(-4)
    expect((await view.increment('outside', -1, { max: -9 })).value).toBe(-5)
    expect((await view.increment('outside', 0, { min: 0 })).value).toBe(-5)
    expect((await view.increment('outside', 2, { max: -3 })).value).toBe(-3)
    await expect(view.increment('outside', 1, { max: -3 })).rejects.toThrow('rise above the max of -3')
  })

  it('writes nothing of a refused batch or transaction', async () => {
    const view = handles.member.json()
    await using session = await handles.member.session()
    const ops = [{ type: 'set', key: 'order', value: '1' }, { type: 'increment', key: 'seats', max: 1 }] as const
    expect(await view.batch([ops[1]])).toEqual({ revision: expect.any(Number) })
    for (const kv of [view, session]) {
      await expect(kv.batch(ops)).rejects.toThrow(OutOfBoundsError)
      await expect(kv.txn({ then: ops })).rejects.toThrow(OutOfBoundsError)
    }
    expect([await view.get('order'), await view.get('seats')]).toEqual([undefined, 1])
  })

  it('compares a counter as a number, and a value as bytes', async () => {
    const { member } = handles
    await member.batch([{ type: 'set', key: 'ten', value: '10' }, { type: 'set', key: 'debt', value: '-2' }, { type: 'set', key: 'word', value: '010' }])
    const comparisons = [
      { key: 'ten', counter: { above: 9 } }, { key: 'ten', counter: { below: 9 } }, { key: 'debt', counter: { above: -3, below: -1 } },
      { key: 'missing', counter: 0 }, { key: 'word', value: '10' }
    ]
    const results = await Promise.all(comparisons.map(async one => await member.txn({ compare: [one] })))
    expect(results.map(({ succeeded }) => succeeded)).toEqual([true, false, true, true, false])
    await expect(member.json().txn({ compare: [{ key: 'word', counter: 10 }] })).rejects.toMatchObject({ name: InvalidValueError.name, key: 'word' })
  })

  it('compares only the counters that it can increment', async () => {
    const { member } = handles
    const compare = [{ key: 'huge', counter: { above: 0 } }]
    await member.set('huge', String(Number.MAX_SAFE_INTEGER))
    expect((await member.txn({ compare })).succeeded).toBe(true)
    await member.set('huge', String(2 ** 53))
    await expect(member.txn({ compare })).rejects.toMatchObject({ name: InvalidValueError.name, key: 'huge' })
    await expect(member.increment('huge', -1)).rejects.toThrow(InvalidValueError)
  })

  it('refuses options in a Map, and min without an amount', async () => {
    for (const kv of [handles.member, handles.client, handles.member.json()]) {
      await expect(kv.increment('bad', -1, new Map([['min', 0]]) as object)).rejects.toThrow('got a Map')
      await expect(kv.increment('bad', undefined, { min: 0 })).rejects.toThrow('has a min but no amount')
    }
  })

  it.each([{ min: undefined }, { max: null }, { min: 0.5 }, { max: '3' }, { min: 2, max: 1 }] as object[])('refuses the bounds %o', async bounds => {
    await expect(handles.member.increment('bad', -1, bounds)).rejects.toThrow(InvalidArgumentError)
    await expect(handles.member.json().batch([{ type: 'increment', key: 'bad', by: -1, ...bounds }])).rejects.toThrow(InvalidArgumentError)
  })
})
