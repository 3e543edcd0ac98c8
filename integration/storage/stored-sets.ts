import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { policyOf } from '../../src/access/policy-edits.js'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { LEAST_COMMAND_SET } from '../../src/base/old-releases.js'
import * as raftmesh from '../../src/index.js'
import { joinAll, NAMESPACES, openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { clusterIds, FIXTURES, LOST } from '../../test/compatibility/stored-data/set-11/node.js'
import { loseRun, partsOf, SEATS } from '../../test/compatibility/stored-data/set-13/node.js'
import type { FixtureSet } from '../../test/compatibility/stored-data/set-11/node.js'

export const POLL = { timeout: 60_000 }

interface Expected { readonly content: object, readonly clusterIds?: string[] }

/** Defines the tests that the fixtures of all releases since command set 11 must pass. */
export function testFixtureSet ({ commandSet, data, readContent }: FixtureSet): void {
  /** Returns what the writing version itself has read. */
  const expectedOf = (fixture: string): Expected => JSON.parse(readFileSync(join(data, `${fixture}.json`), 'utf8')) as never

  it.each(FIXTURES)(`the fixture "%s" of command set ${commandSet} opens whole, and takes writes`, async fixture => {
    await using opened = await openFixture(raftmesh, data, fixture)
    const host = await joinAll(raftmesh, opened.node, 'join')
    // `toMatchObject` allows results to get new fields. Lists must be equal in length and order.
    expect({ content: await readContent(host), clusterIds: clusterIds(host) }).toMatchObject(expectedOf(fixture))
    expect((await host.clusters.jobs.queue('deleted').push('new')).sequence).toBeGreaterThan(5)
    for (const name of NAMESPACES) expect(await host.clusters[name].verify()).toMatchObject({ ok: true })
  })

  describe(`a group that was recovered with command set ${commandSet}`, () => {
    const expected = expectedOf('recovered')
    // Only a node that 0.4.0 or later has recovered asks for its old group before it serves.
    const asksFirst = commandSet >= 12

    // The nodes compare the time of the recovery with their clock, which may be behind the one that wrote the fixtures.
    beforeEach(() => {
      const { now } = Date
      const [{ time }] = (expected.content as { bare: [{ time: number }] }).bare
      const offset = time + 60 * 60_000 - now()
      const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + offset)
      return () => { clock.mockRestore() }
    })

    it('takes in a lost voter that returns, and moves to the newest command set', async () => {
      await using recovered = await openFixture(raftmesh, data, 'recovered')
      const { clusters, ledgers } = await joinAll(raftmesh, recovered.node, 'join')
      await clusters.jobs.barrier()
      await using lost = await openFixture(raftmesh, data, LOST[0], [recovered.node])
      // The other namespaces have a state machine without `reset`, so the program would have to join them again.
      const jobs = await lost.node.join('/raft/jobs', { preset: 'local', bootstrap: { mode: 'join' } })
      await expect.poll(() => jobs.clusterId, POLL).toBe(clusters.jobs.clusterId)
      await jobs.ready()
      expect(await readContent({ ledgers, clusters: { ...clusters, jobs } })).toMatchObject(expected.content)
      await expect.poll(() => jobs.stats().commandSet, POLL).toBe(COMMAND_SET)
    })

    it(`${asksFirst ? 'refuses to start' : 'starts also'} if the old group has a majority again`, async () => {
      await using a = await openFixture(raftmesh, data, LOST[0])
      await using b = await openFixture(raftmesh, data, LOST[1], [a.node])
      const [old] = await Promise.all([a, b].map(async ({ node }) => await joinAll(raftmesh, node, 'join')))
      for (const name of NAMESPACES) await old.clusters[name].barrier()
      // The third voter is dead for good, and has not said which set it knows.
      await (await old.clusters.jobs.lock('after the upgrade')).release()
      expect(old.clusters.jobs.stats().commandSet).toBe(LEAST_COMMAND_SET)
      // A founding time of today would let a younger group of its name take precedence.
      await expect.poll(() => policyOf(partsOf(old.clusters.jobs).group.status().configuration), POLL).toMatchObject({ founded: 0, machine: 'built-in' })
      await using recovered = await openFixture(raftmesh, data, 'recovered', [a.node, b.node])
      const joining = joinAll(raftmesh, recovered.node, 'join')
      if (asksFirst) {
        await expect(joining).rejects.toMatchObject({ name: 'ConflictError', message: expect.stringContaining('found its old group at work') })
        return
      }
      const host = await joining
      expect({ content: await readContent(host), clusterIds: clusterIds(host) }).toMatchObject(expected)
    })
  })
}

/** Checks what no read shows: the order of deaths, the count of expiries, and that a run may start during a pause. */
export async function expectRulesOfSet12 (jobs: raftmesh.Cluster): Promise<void> {
  const mail = jobs.queue('mail')
  const [item] = await mail.pop()
  expect(item).toMatchObject({ id: 'expired', attempts: 2 })
  await jobs.leases.revoke(item.token)
  await expect.poll(async () => (await mail.list('dead')).map(({ id }) => id), POLL).toEqual(['second', 'expired'])

  await expect(jobs.semaphore('printers', 3).tryAcquire()).rejects.toThrow(/permits/)
  const printers = jobs.semaphore('printers', 2)
  expect(await printers.tryAcquire()).toBeDefined()
  expect(await printers.tryAcquire()).toBeUndefined()

  const worker = await jobs.cron.run('invoices', () => {})
  await expect.poll(async () => await jobs.cron.history('invoices'), POLL).toMatchObject([{ state: 'done' }])
  expect(await jobs.cron.list()).toContainEqual(expect.objectContaining({ name: 'invoices', paused: true }))
  await worker.close()
}

/** Checks the delay of a released item, the holders of a semaphore, and the `maxExpiries` of a cron job. */
export async function expectRulesOfSet13 (jobs: raftmesh.Cluster): Promise<void> {
  const calls = jobs.queue('calls')
  expect(await calls.pop()).toEqual([])
  await calls.promote('put off')
  expect(await calls.pop({ limit: 2 })).toMatchObject([{ id: 'put off', attempts: 1 }])

  const seats = jobs.semaphore('seats', SEATS)
  expect(await seats.tryAcquire()).toBeDefined()
  expect(await seats.tryAcquire()).toBeUndefined()

  await loseRun(jobs)
  expect(await jobs.cron.history('cleanup')).toMatchObject([{ state: 'lost' }, { state: 'lost' }])
}
