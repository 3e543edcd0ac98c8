import { expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { execute, parseCommand } from '../../../src/cli/args.js'
import { createNode } from '../../../src/index.js'
import type { Parsed } from '../../../src/cli/command.js'

const NS = '/raft/listed'

it('queue ls and lock ls read from a running node, with the rights of their caller', async () => {
  await using mesh = await Mesh.create()
  await using node = await createNode({ dataDir: mesh.dataDir('listed'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  const cluster = await node.join(NS, { preset: 'local', bootstrap: { mode: 'force' }, admission: () => true })
  const names = Array.from({ length: 205 }, (_, i) => `q${String(i).padStart(3, '0')}`)
  await Promise.all(names.map(async name => await cluster.queue(name).push('1')))
  const { token } = await cluster.lock('backup', { ttl: '5m' })
  const ls = async (kind: string, ...flags: string[]): Promise<unknown> => {
    const lines: string[] = []
    const parsed = parseCommand([kind, 'ls', NS, '--json', '--timeout', '60s', '--peer', String(node.addresses()[0]), ...flags]) as Parsed
    await execute(parsed, { signal: AbortSignal.timeout(90_000), output: { out: line => { lines.push(line) }, err: () => {} } })
    return JSON.parse(lines.join(''))
  }

  await cluster.setRole('*', 'read')
  const queues = names.map(name => ({ name, ready: 1 }))
  expect(await ls('queue')).toMatchObject({ queues: queues.slice(0, 200), next: 'q199' })
  expect(await ls('queue', '--after', 'q199')).toMatchObject({ queues: queues.slice(200) })
  expect(await ls('lock')).toMatchObject({ locks: [{ name: 'backup', holder: { token, by: node.peerId.toString() }, waiting: 0 }] })

  await cluster.setRole('*', 'none')
  await cluster.setRole('*', 'read', { prefix: '\0queue/q000/\0' })
  for (const kind of ['queue', 'lock']) await expect(ls(kind)).rejects.toThrow(`A list of ${kind}s needs the right to read all of them`)
}, 180_000)
