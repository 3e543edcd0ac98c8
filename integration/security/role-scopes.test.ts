import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { createNode } from '../../src/index.js'

it('a peer gets one queue or lock by the scope that its refusal names', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-scopes-'))
  const node = await createNode({ dataDir: join(directory, 'a'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  const guest = await createNode({ dataDir: join(directory, 'b') })
  onTestFinished(async () => {
    await Promise.all([node.stop(), guest.stop()])
    await rm(directory, { recursive: true })
  })
  const cluster = await node.join('/raft/t', { admission: 'allow-list', bootstrap: { mode: 'founders', founders: [node.peerId] } })
  await cluster.setRole(guest.peerId, 'write', { lock: 'backup' })
  const client = guest.client('/raft/t', { peers: node.addresses() })
  await (await client.lock('backup')).release()
  await expect(client.queue('mail').push('a')).rejects.toThrow('The smallest scope that allows this is { "queue": "mail" }')

  const { stdout } = await promisify(execFile)(process.execPath,
    ['./dist/src/cli/main.js', 'role', '/raft/t', guest.peerId.toString(), 'write', '--queue', 'mail', '--data', join(directory, 'a')])
  expect(stdout).toContain('has the role write for the queue "mail"')
  await client.queue('mail').push('a')
  await expect(client.queue('mail/other').push('a')).rejects.toThrow('{ "queue": "mail/other" }')
})
