import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { percentile } from '../../../test/support/table.js'
import { createNode } from '../../../src/index.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import type { Cluster, RaftNode } from '../../../src/index.js'
import type { HttpServer } from '../../../src/addons/gateway/index.js'

const WATCHERS = 1_000
const WRITES = 100

let directory: string
let node: RaftNode
let cluster: Cluster
let server: HttpServer
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-watchers-'))
  node = await createNode({ dataDir: join(directory, 'a'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  cluster = await node.join('/raft/watched', { bootstrap: { mode: 'force' } })
  await cluster.waitForLeader()
  server = await serveHttp(node, { secret: false })
})
afterAll(async () => {
  await server.close()
  await node.stop()
  await rm(directory, { recursive: true, force: true })
})

/** Starts watchers in a process of their own. `events` returns how many events they have got together. */
async function watch (prefix: string): Promise<{ events: () => number, stop: () => Promise<void> }> {
  const program = programPath('integration/long/api/watchers-process.js')
  const child = spawn(process.execPath, [program, new URL(server.url).port, String(WATCHERS), prefix], { stdio: ['ignore', 'pipe', 'inherit'] })
  let last = ''
  createInterface({ input: child.stdout }).on('line', line => { last = line })
  await expect.poll(() => last, { timeout: 120_000 }).not.toBe('')
  return {
    events: () => Number(last),
    stop: async () => {
      child.kill()
      await once(child, 'exit')
    }
  }
}

/**
 * Returns how much CPU time this process needs for a write, in ms. Unlike its duration, it hardly depends on what else the machine does.
 * Every few seconds, each quiet watcher is told its position, however many writes there were. That is in the mean, and not in the median.
 */
async function measure (): Promise<{ mean: number, median: number }> {
  const costs = []
  for (let i = 0; i < WRITES; i++) {
    const before = process.cpuUsage()
    await cluster.set(`w/${i % 50}`, 'x'.repeat(100))
    await sleep(50)
    const { user, system } = process.cpuUsage(before)
    costs.push((user + system) / 1_000)
  }
  costs.sort((a, b) => a - b)
  return { mean: costs.reduce((sum, cost) => sum + cost) / WRITES, median: percentile(costs, 0.5) }
}

describe('a thousand watchers over HTTP', () => {
  it('get every change, and cost writes little, also when another one does not read', async () => {
    await measure()
    const alone = await measure()
    const others = await watch('others/')
    // Like the first round above. The work of accepting the watchers must not count as that of writes.
    await measure()
    const withOthers = await measure()
    await others.stop()
    const watchers = await watch('w/')
    const slow = connect(Number(new URL(server.url).port), '127.0.0.1')
    slow.write('GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\n')
    slow.pause()
    // More than the buffers of its connection hold.
    for (let i = 0; i < 12; i++) await cluster.set('large', 'x'.repeat(1_000_000))
    const watched = await measure()
    await expect.poll(watchers.events, { timeout: 60_000 }).toBe(WATCHERS * WRITES)
    slow.destroy()
    await watchers.stop()
    const costs = `CPU time of a write, in ms: ${JSON.stringify({ alone, withOthers, watched })}`
    expect(withOthers.median, costs).toBeLessThan(alone.median * 2 + 2)
    expect(withOthers.mean, costs).toBeLessThan(watched.mean / 3)
    expect(watched.mean, costs).toBeLessThan(0.1 * WATCHERS)
  })
})
