import cron from 'node-cron'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { ClosedError, UnknownOutcomeError } from '../../src/index.js'
import { RaftmeshCoordinator } from '../../src/addons/node-cron/index.js'
import { testMesh } from '../../src/testing/index.js'
import type { TestMesh } from '../../src/testing/index.js'

let mesh: TestMesh
beforeAll(async () => { mesh = await testMesh({ nodes: 1 }) })
afterAll(async () => { await mesh[Symbol.asyncDispose]() })

it('lets one of three schedulers of node-cron run each time', async () => {
  const outcomes = new Map<number, string[]>()
  const note = (date: Date, outcome: string): void => { outcomes.set(date.getTime(), [...outcomes.get(date.getTime()) ?? [], outcome].sort()) }
  for (const handle of [mesh.at(0).cluster, await mesh.client(), await mesh.client()]) {
    const options = { name: 'report', distributed: true, runCoordinator: new RaftmeshCoordinator(handle) }
    const task = cron.schedule('* * * * * *', ({ date }) => { note(date, 'ran') }, options)
    task.on('execution:skipped', ({ date, reason }) => { note(date, String(reason)) })
    onTestFinished(async () => { await task.destroy() })
  }
  const complete = (): string[][] => [...outcomes.values()].filter(all => all.length === 3)
  await expect.poll(() => complete().length, { timeout: 60_000 }).toBeGreaterThanOrEqual(2)
  for (const all of complete()) expect(all).toEqual(['not-elected', 'not-elected', 'ran'])
})

it('keeps a claim for ten minutes, or for longer if node-cron says so', async () => {
  const client = await mesh.client()
  const txn = vi.spyOn(client, 'txn')
  const coordinator = new RaftmeshCoordinator(client, { prefix: 'claims/' })
  expect([await coordinator.shouldRun('a', 1), await coordinator.shouldRun('a', 3_600_000)]).toEqual([true, false])
  expect(txn.mock.calls.map(([{ then }]) => then)).toMatchObject([[{ key: 'claims/a', ttl: 600_000 }], [{ ttl: 3_600_000 }]])
})

it('recognizes its own claim after a lost response', async () => {
  const client = await mesh.client()
  const txn = client.txn.bind(client)
  vi.spyOn(client, 'txn').mockImplementationOnce(async request => {
    await txn(request)
    throw new UnknownOutcomeError('The response was lost')
  })
  const coordinator = new RaftmeshCoordinator(client)
  expect([await coordinator.shouldRun('lost', 30_000), await coordinator.shouldRun('lost', 30_000)]).toEqual([true, false])
})

it('rejects if the group cannot decide', async () => {
  const client = await mesh.client()
  await client.close()
  await expect(new RaftmeshCoordinator(client).shouldRun('closed', 30_000)).rejects.toThrow(ClosedError)
})
