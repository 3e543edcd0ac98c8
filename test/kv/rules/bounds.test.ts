import { expect, it } from 'vitest'
import { utf8Bytes } from '../../../src/base/bytes.js'
import { errorFromWire, OutOfBoundsError } from '../../../src/errors.js'
import { decodeKvCommand, encodeKvCommand, neededSet } from '../../../src/kv/definitions/kv-command.js'
import { toBatch, toIncrement, toTxn } from '../../../src/requests/handle/kv-operations.js'

it('only bounds and comparisons of counters need command set 15', () => {
  const commands = [
    toIncrement('k', 1), toBatch([{ type: 'increment', key: 'k' }]), toTxn({ compare: [{ key: 'k', version: 1 }] }),
    toIncrement('k', 1, { min: 0 }), toBatch([{ type: 'increment', key: 'k', max: 0 }]), toTxn({ compare: [{ key: 'k', counter: 1 }] }),
    toTxn({ else: [{ type: 'increment', key: 'k', by: -1, min: 0 }] })
  ]
  expect(commands.map(command => neededSet(decodeKvCommand(encodeKvCommand(command))))).toEqual([1, 1, 1, 15, 15, 15, 15])
})

it('a bound has a tag that 0.7.0 cannot read, and that tag always has a bound', () => {
  const txn = (...op: number[]): Uint8Array => Uint8Array.of(5, 0, 1, ...op, 0)
  const fields = [1, ...utf8Bytes('k'), 0, 1, 0]
  expect([...encodeKvCommand(toIncrement('k', 1))]).toEqual([...txn(10, ...fields)])
  expect([...encodeKvCommand(toIncrement('k', 1, { max: 7 }))]).toEqual([...txn(22, ...fields, 0, 1, 0, 7)])
  expect(() => decodeKvCommand(txn(22, ...fields, 0, 0))).toThrow('neither min nor max')
})

it('an OutOfBoundsError from a peer stays a refusal', () => {
  expect(errorFromWire(OutOfBoundsError.name, 'sold out')).toBeInstanceOf(OutOfBoundsError)
})

it('min needs an amount, but max and ttl do not', () => {
  const op = { type: 'increment', key: 'k', by: undefined, min: 0 } as const
  for (const call of [() => toIncrement('k', undefined, { min: 0, max: 9 }), () => toBatch([op]), () => toTxn({ then: [op] })]) {
    expect(call).toThrow('has a min but no amount')
  }
  expect(toIncrement('k', undefined, { max: 9, ttl: 5 }).then).toMatchObject([{ by: 1, max: 9, ttl: 5 }])
})

it.each(['counter', 'version'])('empty limits for %s are refused beside another condition', name => {
  expect(() => toTxn({ compare: [{ key: 'k', exists: true, [name]: {} }] })).toThrow(`${name} of comparison 0 compares nothing`)
})
