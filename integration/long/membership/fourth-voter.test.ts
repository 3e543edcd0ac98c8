import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode } from '../../../src/index.js'
import type { Cluster, JoinOptions, RaftNode } from '../../../src/index.js'

const NS = '/raft/four'
const wait = { timeout: 30_000 }
const nodes: RaftNode[] = []
const clusters: Cluster[] = []
let directory: string

async function start (i: number, options: JoinOptions = {}): Promise<void> {
  const bootstrap = i === 0 ? [] : nodes[0].addresses()
  nodes[i] = await createNode({ dataDir: join(directory, String(i)), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap })
  clusters[i] = await nodes[i].join(NS, { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'join' }, ...options })
}

const voters = async (): Promise<number> => {
  await clusters[0].barrier()
  return clusters[0].members().filter(({ voter }) => voter).length
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-four-'))
  await start(0, { bootstrap: { mode: 'force' } })
  await Promise.all([1, 2].map(async i => { await start(i, { role: 'learner' }) }))
})

afterAll(async () => {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
})

describe('votes by hand', () => {
  it('joinVoter gives a second and a third vote, on a member and on its client', async () => {
    expect([await clusters[1].joinVoter(), await voters()]).toEqual([{ voter: true }, 2])
    await expect.poll(() => clusters[2].members().some(({ self }) => self), wait).toBe(true)
    await using client = nodes[2].client(NS)
    expect([await client.joinVoter(), await voters()]).toEqual([{ voter: true }, 3])
  })

  it('addVoter waits for a fourth node that starts later, and gives it a vote', async () => {
    nodes[3] = await createNode({ dataDir: join(directory, '3') })
    const added = clusters[1].addVoter(nodes[3].peerId)
    await nodes[3].stop()
    await start(3)
    expect([await added, await voters()]).toEqual([{ voter: true }, 4])
  })

  it('PUT /v1/members/{peer} takes the fourth vote and gives it back', async () => {
    await using web = await serveHttp(nodes[0], { secret: false, port: 0, admin: true })
    const put = async (voter: boolean): Promise<number> => {
      return (await fetch(`${web.url}/v1/members/${nodes[3].peerId.toString()}`, { method: 'PUT', body: JSON.stringify({ voter }) })).status
    }
    expect([await put(false), await voters()]).toEqual([204, 3])
    expect([await put(true), await voters()]).toEqual([204, 4])
  })

  it('the fourth voter can lead, and its group is ready with four voters', async () => {
    await clusters[0].transferLeadership(nodes[3].peerId)
    await clusters[3].ready(wait)
    expect([await voters(), clusters[3].stats().faultTolerance]).toEqual([4, 1])
  })
})
