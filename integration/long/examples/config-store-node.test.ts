import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { Child } from '../../../test/support/child.js'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { programPath } from '../../../test/support/program.js'
import { get, post } from '../../../examples/shared/request.js'
import { create, example, useConfigStore } from './running-config-store.js'
import type { Stats } from './running-config-store.js'

useConfigStore()

const TOKEN = 'token-of-the-read-only-node'
const AUTHORIZED = { Authorization: `Bearer ${TOKEN}` }

interface Configs { configs: Array<{ key: string, content: string }> }

/** Runs a read-only node of the example's cluster in a process of its own. */
async function startReadOnlyNode (directory: string): Promise<{ url: string, process: Child<object> }> {
  const port = await findFreePorts()
  const process = new Child<object>({
    name: 'the read-only node',
    script: programPath('examples/config-store/server.js'),
    env: {
      RAFT_READ_ONLY: 'true',
      RAFT_JOIN_ADDRESSES: example.nodes.map(({ raft }) => raft).join(),
      RAFT_BIND_ADDR: `127.0.0.1:${port}`,
      RAFT_DATA_DIR: directory,
      HTTP_ADDR: `127.0.0.1:${port + 1}`,
      RAFT_HEARTBEAT_TIMEOUT: '1s',
      RAFT_ELECTION_TIMEOUT: '1s',
      RAFT_SNAPSHOT_INTERVAL: '120s',
      API_TOKEN: TOKEN
    }
  })
  await process.until('its start', ({ event }) => event === 'listening')
  return { url: `http://127.0.0.1:${port + 1}`, process }
}

describe('config-store', () => {
  it('creates a project once while the node that the others joined through is away, which then finds the same group', async () => {
    const [away, ...others] = example.nodes
    const command = { ...create('', 'only once'), key: 'two-of-three:key' }
    process.kill(away.pid, 'SIGSTOP')
    try {
      // If the list of projects has lost its leader, the first requests may fail.
      await vi.waitFor(async () => {
        for (const { url } of others) expect((await fetch(`${url}/configs?project=two-of-three`)).status).toBe(404)
      }, { timeout: 60_000, interval: 50 })
      const responses = await Promise.all(others.map(async ({ url }) => await post(`${url}/configs`, command)))
      expect(responses.map(({ status }) => status).sort()).toEqual([200, 409])
    } finally {
      process.kill(away.pid, 'SIGCONT')
    }
    await vi.waitFor(async () => {
      expect(await get(`${away.url}/stats?project=two-of-three`)).toMatchObject({ num_peers: 3, voter: true })
      expect(await get(`${away.url}/configs/two-of-three:key`)).toMatchObject({ version: 1, content: 'only once' })
    }, { timeout: 60_000, interval: 50 })
  })

  it('loses no acknowledged change when the leader of a project is killed, and serves reads on a read-only node', async () => {
    const nodes = example.nodes
    const states = await Promise.all(nodes.map(async ({ url }) => (await get<Stats>(`${url}/stats?project=web-shop`)).state))
    const { writes, back } = await example.killDuringWrites(nodes[states.indexOf('Leader')], async (url, key, content) => {
      return await post(`${url}/configs`, create(key, content))
    })
    const directory = join(example.directory, 'read-only')
    const readOnly = await startReadOnlyNode(directory)
    try {
      await back
      for (const { url } of [readOnly, ...nodes]) {
        // A node that has just started answers with 503 until it has found the leader.
        const path = `${url}/configs?project=web-shop&linearizable=true`
        const { configs } = await vi.waitFor(async () => await get<Configs>(path, AUTHORIZED), { timeout: 60_000, interval: 50 })
        const loaded = configs.map(({ key, content }): [string, string] => [key.replace('web-shop:', ''), content])
        expect(writes.compare(loaded.filter(([key]) => key.startsWith('load-')))).toEqual([])
      }
      expect((await fetch(`${readOnly.url}/configs?project=web-shop`)).status).toBe(401)
      await vi.waitFor(async () => {
        expect(await get(`${readOnly.url}/stats?project=web-shop`, AUTHORIZED)).toMatchObject({ num_peers: 4, voter: false })
      }, { timeout: 60_000, interval: 50 })
    } finally {
      await readOnly.process.kill()
      await rm(directory, { recursive: true })
    }
  })
})
