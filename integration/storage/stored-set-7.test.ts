import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import * as raftmesh from '../../src/index.js'
import { DATA, FIXTURES, JOBS, openFixture } from '../../test/compatibility/stored-data/set-7/node.js'
import { readBackups, readContent, readIdentity } from '../../test/compatibility/stored-data/set-7/read.js'
import type { Cluster, Queue } from '../../src/index.js'
import type { Expected } from '../../test/compatibility/stored-data/set-7/make.js'

const POLL = { timeout: 90_000 }

const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes)

async function expectResults (queue: Queue): Promise<void> {
  expect(text(await queue.result('text'))).toBe('12 pages')
  expect([...await queue.result('bytes') ?? []]).toEqual([0, 255])
  expect(await queue.result('none')).toBeUndefined()
  await expect(queue.result('dead')).rejects.toMatchObject({ reason: 'dead' })
  await expect(queue.result('pruned')).rejects.toMatchObject({ reason: 'gone' })
  expect(await queue.get('running')).toMatchObject({ state: 'taken', progress: { percent: 50 } })

  await queue.push('new', { id: 'new' })
  const [item] = await queue.pop()
  await item.ack({ result: 'pushes the oldest result out' })
  await expect.poll(async () => (await queue.finished.list()).map(({ id }) => id), POLL).toEqual(['bytes', 'none', 'new'])
}

async function expectKeysInOrder (queue: Queue): Promise<void> {
  async function finishReady (): Promise<string[]> {
    const items = await queue.pop({ limit: 10 })
    for (const item of items) await item.ack()
    return items.map(({ value }) => text(value))
  }
  expect(await queue.push('again', { pendingId: 'home' })).toMatchObject({ fresh: false })
  for (const values of [['opened', 'reindex'], ['changed'], ['closed']]) expect(await finishReady()).toEqual(values)
  expect(await queue.remove('delayed')).toBe(true)
  expect(await finishReady()).toEqual(['behind'])
  expect(await queue.push('again', { pendingId: 'home' })).toMatchObject({ fresh: true })
}

async function expectBackupsGoOn (cluster: Cluster, place: string): Promise<void> {
  const { revision } = await cluster.set('last', 'write')
  const backups = raftmesh.openBackups(place)
  await expect.poll(async () => (await backups.newest(JOBS))?.revision, POLL).toBeGreaterThanOrEqual(revision)
  expect(await backups.newest(JOBS)).toMatchObject({ clusterId: cluster.clusterId })
}

describe(`the data of 264c26f`, () => {
  it.for(FIXTURES)('opens whole from the fixture "%s", and its rules still hold', async fixture => {
    const { content, ...own } = JSON.parse(readFileSync(join(DATA, `${fixture}.json`), 'utf8')) as Expected
    await using host = await openFixture(raftmesh, fixture)
    // `toMatchObject` allows results to get new fields. Lists must be equal in length and order.
    expect(await readContent(host)).toMatchObject(content)
    expect(fixture === 'place' ? { backups: await readBackups(raftmesh) } : { identity: await readIdentity(host) }).toMatchObject(own)

    for (const handle of [host.jobs, await host.pool.open('anna', { create: false })]) {
      await expectResults(handle.queue('reports'))
      await expectKeysInOrder(handle.queue('events'))
    }
    await expect(host.pool.open('bert', { create: false })).rejects.toThrow(raftmesh.UnknownNamespaceError)
    if (host.place !== undefined) await expectBackupsGoOn(host.jobs, host.place)
    expect(await host.jobs.verify()).toMatchObject({ ok: true })
  })
})
