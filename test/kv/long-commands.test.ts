import { describe, expect, it, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { QueueOperations } from '../../src/kv/rules/queue.js'
import { MemoryOrderedStore } from '../../src/storage/index.js'
import { bytes } from '../storage/support.js'
import { MemoryKv } from '../machine/memory-view.js'
import { entry, kvDelete, kvPut } from '../machine/support.js'
import type { KvCommand, KvEvent, TxnOp } from '../../src/kv/commands/kv-types.js'

const COUNT = 1_100
const many = <T>(make: (i: number) => T): T[] => Array.from({ length: COUNT }, (_, i) => make(i))
const txn = (then: TxnOp[]): KvCommand => ({ type: 'txn', compare: [], then, else: [] })
const stamped = (command: KvCommand): KvCommand => ({ type: 'stamped', stamp: { now: 5, wall: 5, term: 1 }, command: encodeKvCommand(command) })
const pushes = (name: string): KvCommand =>
  txn(many(i => ({ type: 'push', queue: `q${i % 3}`, value: bytes('v'), id: bytes(`${name}${i % 1_000}`), priority: i % 2, delay: i % 5 })))
const text = (value: Uint8Array): string => Buffer.from(value).toString('latin1')
const show = (event: KvEvent): string => event.type === 'put' ? `${text(event.row.key)} ${event.row.version} ${text(event.row.value)}` : text(event.key)
const fewIds = [0, 1, 2].map((i): KvCommand => ({ type: 'queue-configure', queue: `q${i}`, dedupe: 50 }))

async function open (): Promise<KvMachine> {
  let now = 0
  // Every few looks at the clock use up a step.
  const clock = { ...systemClock, now: () => now += 0.25 }
  const machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', clock })
  await machine.open()
  return machine
}

describe('a long command', () => {
  it.each<[string, KvCommand[]]>([
    ['pushes that forget ids', [...fewIds, stamped(pushes('a')), stamped(pushes('b'))]],
    ['a batch that writes keys again', [{ type: 'batch', ops: many(i => i % 7 === 0 ? kvDelete(`k${i % 300}`) : kvPut(`k${i * i % 701}`, `${i}`)) }]],
    ['a refusal at the end', [txn([...many(i => kvPut(`k${i}`, 'v')), { type: 'put', key: bytes('k'), value: bytes('v'), lease: 9 }]), kvPut('k', 'v')]],
    ['a session', [{ type: 'grant', ttl: 1_000 }, { type: 'session', lease: 1, sequence: 0, acknowledged: 0, command: encodeKvCommand(txn(many(i => kvPut(`k${i}`, 'v')))) }]],
    ['a quota', [{ type: 'quota-set', limits: { keys: COUNT + 50 } }, txn(many(i => kvPut(`a${i}`, 'v'))), txn(many(i => kvPut(`b${i}`, 'v')))]]
  ])('has the same results and events as without pauses: %s', async (_, commands) => {
    const [machine, model] = [await open(), new MemoryKv()]
    const events: string[] = []
    machine.observe({ changed: changes => { events.push(...changes.flatMap(change => change.events.map(show))) } })
    for (const [i, command] of commands.entries()) {
      const [result] = await machine.apply([entry(i + 1, command)])
      const { answer, changes } = model.apply(command, i + 1)
      expect(text(result)).toBe(text(answer))
      expect(events.splice(0)).toEqual(changes.map(show))
    }
    await machine.close()
  })

  it('lets other work run, which sees none of its changes', async () => {
    const machine = await open()
    const applying = machine.apply([entry(1, txn(many(i => kvPut(`k${i}`, 'v'))))])
    expect(machine.rowNow(bytes('k0'))).toBeUndefined()
    await applying
    expect(machine.rowNow(bytes('k0'))).toBeDefined()
    await machine.close()
  })

  it('runs each push once, although its queues must read their oldest ids', async () => {
    const machine = await open()
    await machine.apply([...fewIds, stamped(pushes('a'))].map((command, i) => entry(i + 1, command)))
    machine.dropCache()
    const run = vi.spyOn(QueueOperations.prototype, 'push')
    await machine.apply([entry(5, stamped(pushes('b')))])
    expect(run.mock.calls.length).toBe(COUNT)
    run.mockRestore()
    await machine.close()
  })
})
