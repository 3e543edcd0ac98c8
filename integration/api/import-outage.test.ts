import { join } from 'node:path'
import { expect, it } from 'vitest'
import { importEntries } from '../../src/index.js'
import { spawnNode } from '../../src/spawn/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { ImportedEntry } from '../../src/index.js'

const NS = '/raft/outage'
const timeouts = { request: 1_000 }

it('imports go on after an outage that fails plain writes, on a member, a client and a spawned node', async () => {
  await using nodes = await LocalNodes.start(['a', 'b', 'client'])
  const [a, b, outside] = nodes.all
  const options = { bootstrap: { mode: 'expect', expect: 2 } } as const
  const [member] = await Promise.all([a.join(NS, { ...options, timeouts }), b.join(NS, options)])
  await using spawned = await spawnNode({ dataDir: join(nodes.directory, 'spawned'), listen: [], bootstrap: a.addresses().map(String) })
  const handles = [member, ...await Promise.all([outside, spawned].map(async node => await node.client(NS, { peers: a.addresses(), timeouts })))]

  const begun = handles.map(() => Promise.withResolvers<void>())
  const outage = Promise.withResolvers<void>()
  const entries = async function * (handle: number): AsyncGenerator<ImportedEntry> {
    for (let i = 0; i < 1_200; i++) {
      if (i === 600) await outage.promise
      yield { key: `k/${handle}/${i}`, value: 'v', ttl: '1h' }
    }
  }
  const imports = Promise.all(handles.map(async (handle, i) => await importEntries(handle, entries(i), { onProgress: () => { begun[i].resolve() } })))
  const interrupt = async (): Promise<void> => {
    await Promise.all(begun.map(({ promise }) => promise))
    await b.stop()
    outage.resolve()
    for (let i = 0; i < 2; i++) await Promise.all(handles.map(async handle => { await expect(handle.set('plain', '')).rejects.toThrow() }))
    await (await nodes.add('b')).join(NS, options)
  }
  expect((await Promise.all([imports, interrupt()]))[0]).toEqual([1_200, 1_200, 1_200])
  const rows = await Array.fromAsync(member.rows({ prefix: 'k/' }))
  expect(rows.filter(({ version }) => version === 1)).toHaveLength(3_600)
})
