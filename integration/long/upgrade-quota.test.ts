/** Command set 10 counted the times of each kept job as a key of the quota. These tests open a namespace that was full for that reason. */
import { createReadStream, createWriteStream } from 'node:fs'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createNode, restoreGroup } from '../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, SET_10_RELEASE } from '../../test/compatibility/old-version.js'
import { POLL } from './rolling-upgrade.js'
import type { Cluster } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const namespace = '/raft/jobs'
const listen = ['/ip4/127.0.0.1/tcp/0']

async function runJobs (cluster: Cluster, count: number): Promise<void> {
  const queue = cluster.queue('jobs')
  for (let i = 0; i < count; i++) {
    await queue.push('job')
    await (await queue.pop({ limit: 1 }))[0].ack()
  }
}

describe.skipIf(!await hasCheckout(SET_10_RELEASE))('a namespace that kept jobs have filled under command set 10', () => {
  let directory: string
  const pathOf = (name: string): string => join(directory, name)

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-upgrade-'))
    const old = await importBuilt<Raftmesh>(await builtCheckout(SET_10_RELEASE), 'index.js')
    await using node = await old.createNode({ dataDir: pathOf('old'), listen })
    const cluster = await node.join(namespace, { preset: 'local', bootstrap: { mode: 'force' } })
    await cluster.setQuota({ keys: 500 })
    await cluster.queue('jobs').configure({ keep: { count: 200 } })
    await expect(runJobs(cluster, 200)).rejects.toThrow(old.QuotaExceededError)
    await pipeline(cluster.backup(), createWriteStream(pathOf('backup')))
  }, 10 * 60_000)
  afterAll(async () => { await rm(directory, { recursive: true }) })

  const ways: Record<string, (dataDir: string) => Promise<unknown>> = {
    restart: async dataDir => { await cp(pathOf('old'), dataDir, { recursive: true }) },
    restore: async dataDir => await restoreGroup(createReadStream(pathOf('backup')), { dataDir, namespace })
  }

  it.each(Object.keys(ways))('takes jobs again after a %s, and a new member has the same usage', async way => {
    await ways[way](pathOf(way))
    const options = { preset: 'local', bootstrap: { mode: 'join' } } as const
    await using node = await createNode({ dataDir: pathOf(way), listen })
    const cluster = await node.join(namespace, options)
    const keys = async (): Promise<number | undefined> => (await cluster.quota()).usage?.keys
    await expect.poll(keys, POLL).toBe(4 + 2 * (await cluster.queue('jobs').finished.list({ limit: 200 })).length)
    await runJobs(cluster, 60)
    expect(await keys()).toBe(404)

    await using other = await createNode({ dataDir: pathOf(`${way}-other`), listen, bootstrap: node.libp2p.getMultiaddrs().map(String) })
    await (await other.join(namespace, options)).ready()
    expect(await cluster.verify()).toMatchObject({ ok: true, members: [{ result: 'equal' }, { result: 'equal' }] })
  })
})
