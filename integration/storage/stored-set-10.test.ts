import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import * as raftmesh from '../../src/index.js'
import { Ledger } from '../../test/compatibility/ledger.js'
import { DATA, FIXTURES, joinAll, NAMESPACES, openFixture, readContent } from '../../test/compatibility/stored-data/set-10/node.js'

describe.each(FIXTURES)('the fixture "%s" of command set 10', fixture => {
  it('opens whole, with the times and errors of items, and repeats no sequence of a deleted queue', async () => {
    await using opened = await openFixture(raftmesh, DATA, fixture)
    const host = await joinAll(raftmesh, opened.node, 'join')
    // `toMatchObject` allows results to get new fields. Lists must be equal in length and order.
    expect(await readContent(host)).toMatchObject(JSON.parse(readFileSync(join(DATA, `${fixture}.json`), 'utf8')) as object)

    const { jobs } = host.clusters
    const time = expect.any(Number) as number
    const errors = [{ stack: expect.stringContaining('at render') as string }]
    expect(await jobs.queue('reports').get('done')).toMatchObject({ pushedAt: time, readyAt: time, startedAt: time, finishedAt: time, errors })
    expect(await jobs.queue('reports').get('dead')).toMatchObject({ pushedAt: time, diedAt: time, errors })
    expect((await jobs.queue('deleted').push('new')).sequence).toBeGreaterThan(5)
    for (const name of NAMESPACES) expect(await host.clusters[name].verify()).toMatchObject({ ok: true })
  })

  it('refuses a state machine of the other kind', async () => {
    await using opened = await openFixture(raftmesh, DATA, fixture)
    const options = { preset: 'local', bootstrap: { mode: 'join' } } as const
    await expect(opened.node.join('/raft/bare', { ...options, machine: new raftmesh.ExactlyOnce(new Ledger()) })).rejects.toThrow('is not wrapped in')
    await expect(opened.node.join('/raft/wrapped', { ...options, machine: new Ledger() })).rejects.toThrow('is wrapped in')
  })
})
