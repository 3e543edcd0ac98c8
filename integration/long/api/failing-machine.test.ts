import { expect, it } from 'vitest'
import { problemsOf } from '../../../src/cli/commands/whole-node.js'
import { testMesh } from '../../../src/testing/index.js'
import type { Command, StateMachine } from '../../../src/index.js'

const [ADD, POISON] = [Uint8Array.of(1), Uint8Array.of(0)]
const PATIENT = { timeout: 15_000 }
const SNAPSHOTS = { interval: 100, threshold: 10, trailing: 1 }

class Counter implements StateMachine {
  count = 0
  hangsIn: string | undefined
  /** Exists while a call hangs. */
  resume: (() => void) | undefined
  readonly calls: string[] = []

  constructor (private readonly isMended = true) {}

  async apply (commands: readonly Command[]): Promise<Uint8Array[]> {
    await this.#enter('apply')
    return commands.map(({ data }) => {
      if (data[0] === 0 && !this.isMended) throw new RangeError('nothing to add')
      return Uint8Array.of(this.count += data[0])
    })
  }

  async * snapshot (): AsyncGenerator<Uint8Array> {
    yield Uint8Array.of(this.count)
    await this.#enter('snapshot')
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#enter('restore')
    for await (const piece of source) this.count = piece[0]
  }

  async digest (): Promise<Uint8Array> {
    await this.#enter('digest')
    return Uint8Array.of(this.count)
  }

  async reset (): Promise<void> { await this.#enter('reset') }
  async close (): Promise<void> { await this.#enter('close') }

  async #enter (method: string): Promise<void> {
    this.calls.push(method)
    if (this.hangsIn !== method) return
    await new Promise<void>(resolve => { this.resume = resolve })
    this.hangsIn = this.resume = undefined
  }
}

async function counters (make = () => new Counter()) {
  const machines: Counter[] = []
  const mesh = await testMesh({
    join: index => ({
      machine: machines[index] = make(), query: () => Uint8Array.of(machines[index].count), snapshots: SNAPSHOTS
    })
  })
  const leader = await mesh.leader()
  return { mesh, machines, leader, follower: mesh.at((leader.index + 1) % 3), [Symbol.asyncDispose]: async () => { await mesh.close() } }
}

it.each(['leader', 'follower'] as const)('goes on without a %s whose apply hangs, and takes it back', async role => {
  await using group = await counters()
  const { mesh, machines, [role]: hung } = group
  const [machine, other, client] = [machines[hung.index], mesh.at((hung.index + 1) % 3), await mesh.client()]
  await client.apply(ADD)
  await hung.cluster.barrier()
  machine.hangsIn = 'apply'
  await Promise.all([client.apply(ADD), other.cluster.apply(ADD)])
  await expect.poll(() => hung.node.isReady(), PATIENT).toBe(false)
  expect(await mesh.leader()).not.toBe(hung)
  expect([...(await hung.cluster.apply(ADD)).result]).toEqual([4])
  for (const reader of [client, hung.cluster]) expect([...await reader.query(ADD)]).toEqual([4])
  expect(problemsOf(hung.cluster.stats()).join()).toContain('hangs in apply() of log entr')
  await expect(hung.cluster.ready({ timeout: 100 })).rejects.toThrow('hangs in apply()')
  await expect.poll(async () => JSON.stringify(await other.node.safeToStop()), PATIENT).toContain('has a state machine that hangs')
  await expect.poll(async () => await hung.node.safeToStop(), PATIENT).toMatchObject({ ok: true })
  expect(other.node.isReady()).toBe(true)

  machine.resume?.()
  await hung.cluster.ready()
  expect([machine.count, hung.node.isReady()]).toEqual([4, true])
  await expect.poll(async () => await other.node.safeToStop(), PATIENT).toMatchObject({ ok: true })
})

it('calls no stop safe while a voter restores a snapshot', async () => {
  await using group = await counters()
  const { mesh, machines, leader, follower } = group
  const machine = machines[follower.index]
  machine.hangsIn = 'restore'
  await mesh.partition([follower])
  for (let i = 0; i < 40; i++) await leader.cluster.apply(ADD)
  await expect.poll(() => leader.cluster.stats().firstIndex, PATIENT).toBeGreaterThan(20)
  await mesh.heal()
  await expect.poll(async () => JSON.stringify(await leader.node.safeToStop()), PATIENT).toContain('is restoring a snapshot')
  machine.resume?.()
  await expect.poll(async () => await leader.node.safeToStop(), PATIENT).toMatchObject({ ok: true })
  await leader.stop()
  expect([...(await follower.cluster.apply(ADD)).result]).toEqual([41])
})

it.each(['apply', 'snapshot', 'digest', 'restore'])('shuts down while %s hangs', async method => {
  await using group = await counters()
  const { mesh, machines, leader, follower } = group
  const machine = machines[follower.index]
  machine.hangsIn = method
  if (method === 'restore') await mesh.partition([follower])
  for (let i = 0; i < 40; i++) await leader.cluster.apply(ADD)
  const verifying = Promise.allSettled([method === 'digest' && leader.cluster.verify()])
  if (method === 'restore') await expect.poll(() => leader.cluster.stats().firstIndex, PATIENT).toBeGreaterThan(20)
  await mesh.heal()
  await expect.poll(() => machine.resume, PATIENT).toBeDefined()
  await follower.node.shutdown()
  machine.resume?.()
  await expect.poll(() => machine.calls.slice(machine.calls.indexOf('close'))).toEqual(['close'])
  await follower.restart()
  await follower.cluster.ready()
  expect(machines[follower.index].count).toBe(40)
  await verifying
})

it.each(['leave', 'destroy'] as const)('ends %s while apply hangs, and resets nothing meanwhile', async call => {
  await using group = await counters()
  const { machines, leader, follower } = group
  machines[follower.index].hangsIn = 'apply'
  await leader.cluster.apply(ADD)
  await expect.poll(() => follower.cluster.stats().machineHang, PATIENT).toBeDefined()
  if (call === 'leave') await follower.cluster.leave()
  else await expect(follower.cluster.destroy()).rejects.toThrow('was not reset')
  expect(machines[follower.index].calls.at(-1)).toBe('apply')
})

it('follows docs/operating/failing-machine.md after a command that throws everywhere', async () => {
  let isMended = false
  await using group = await counters(() => new Counter(isMended))
  const { mesh, machines, leader } = group
  await leader.cluster.apply(ADD)
  await expect(leader.cluster.apply(POISON)).rejects.toMatchObject({
    name: 'GroupFailedError', cause: expect.any(RangeError), message: expect.stringMatching(/log entry \d+ \(nothing to add\)/)
  })
  isMended = true
  const old = [...mesh.nodes]
  const failed = (): number => old.findIndex(({ cluster }) => cluster.state() === 'failed')
  while (old.length > 0) {
    await expect.poll(failed, PATIENT).not.toBe(-1)
    const [next] = old.splice(failed(), 1)
    expect(await next.node.safeToStop()).toMatchObject({ ok: true })
    await next.restart()
  }
  await leader.cluster.apply(ADD)
  for (const { cluster } of mesh.nodes) await cluster.ready()
  expect(machines.map(({ count }) => count)).toEqual([2, 2, 2])
})
