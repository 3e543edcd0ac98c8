import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { InvalidArgumentError, InvalidNamespaceError, MembershipError, NotLeaderError } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Cluster, JoinOptions } from '../../../src/index.js'

const NS = '/raft/service/my-api'
const patience = { timeout: 20_000, interval: 20 }

describe('the page for users of Taubyte', () => {
  it('has a quick start that runs', async () => {
    const page = await readFile(new URL('../../../docs/guide/from-taubyte.md', import.meta.url), 'utf8')
    const entry = new URL('../../../dist/src/index.js', import.meta.url).href
    const program = /^```ts\n([^]*?)^```$/m.exec(page)?.[1].replace("'raftmesh'", JSON.stringify(entry)) ?? ''
    const cwd = await mkdtemp(join(tmpdir(), 'raftmesh-from-taubyte-'))
    onTestFinished(async () => { await rm(cwd, { recursive: true, force: true }) })
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], { cwd, timeout: 40_000 })
    expect(stdout).toBe('2026-01-27T10:00:00Z\nscheduled\n')
  })

  it('names calls and options that work on an encrypted group', async () => {
    await using nodes = await LocalNodes.start(['a', 'b', 'c', 'client'])
    const encryptionKey = new Uint8Array(40).fill(7)
    const options: JoinOptions = { preset: 'local', encryptionKey, snapshots: { retain: 3 } }
    await expect(nodes.all[0].join('/cron')).rejects.toThrow(InvalidNamespaceError)
    const a = await nodes.all[0].join(NS, { ...options, bootstrap: { mode: 'force' } })
    await a.waitForLeader()
    const [b, c] = await Promise.all(nodes.all.slice(1, 3).map(async node =>
      await node.join(NS, { ...options, bootstrap: { timeout: '3s', threshold: 0.8 } })))
    const voters = (cluster: Cluster): number => cluster.members().filter(({ voter }) => voter).length
    await vi.waitFor(() => { expect([a, b, c].map(voters)).toEqual([3, 3, 3]) }, patience)
    expect([a.state(), b.state(), b.leader()?.toString()]).toEqual(['leader', 'follower', nodes.all[0].peerId.toString()])

    await b.set('key', 'value')
    await expect(b.set('key', 'other', { forward: false })).rejects.toThrow(NotLeaderError)
    await expect(a.apply(new Uint8Array(1))).rejects.toThrow(InvalidArgumentError)
    await c.barrier()
    expect(await c.getText('key', { consistency: 'stale' })).toBe('value')

    await using client = nodes.all[3].client(NS, { encryptionKey })
    const peer = nodes.all[1].peerId
    expect(await client.keys({ peer })).toEqual(['key'])
    await client.delete('key', { peer })
    expect(await client.get('key', { peer, barrier: true })).toBeUndefined()
    expect((await client.exchangePeers({ peer })).map(found => found.peer.toString())).toContain(nodes.all[0].peerId.toString())

    await expect(b.removeServer(nodes.all[2].peerId)).rejects.toThrow(MembershipError)
    await b.removeServer(nodes.all[2].peerId, { force: true })
    await vi.waitFor(() => { expect(c.state()).toBe('removed') }, patience)
    await c.joinVoter()
    await vi.waitFor(() => { expect(voters(a)).toBe(3) }, patience)

    await a.transferLeadership()
    await a.close()
    await b.set('key', 'meanwhile')
    const again = await nodes.all[0].join(NS, options)
    expect(await again.getText('key')).toBe('meanwhile')
  })
})
