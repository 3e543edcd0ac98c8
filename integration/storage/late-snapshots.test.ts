import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, it } from 'vitest'
import { execute, parseCommand } from '../../src/cli/args.js'
import { createNode } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Parsed } from '../../src/cli/command.js'
import type { Cluster, JoinOptions, StateMachine } from '../../src/index.js'

const NAMESPACE = '/raft/late'

/** Its snapshots take a second longer than their first limit. */
class Slow implements StateMachine {
  snapshots = 0
  apply: StateMachine['apply'] = commands => commands.map(() => new Uint8Array(0))
  async restore (): Promise<void> {}

  async * snapshot (): AsyncGenerator<Uint8Array> {
    this.snapshots++
    yield await sleep(6_000, Uint8Array.of(1))
  }
}

interface Story { readonly use: (cluster: Cluster, nodes: LocalNodes) => Promise<unknown>, readonly options?: (directory: string) => JoinOptions }

const STORIES: Record<string, Story> = {
  'the backup of a member': { use: async cluster => await buffer(cluster.backup()) },
  'two backups at once': { use: async cluster => await Promise.all([buffer(cluster.backup()), buffer(cluster.backup())]) },
  'the backup of a client': {
    use: async (cluster, { all: [node] }) => {
      await using outside = await createNode({ listen: [] })
      await cluster.setRole(outside.peerId, 'admin')
      await buffer(outside.client(NAMESPACE, { peers: node.addresses() }).backup())
    }
  },
  'raftmesh backup': {
    use: async (_, { directory }) => {
      const parsed = parseCommand(['backup', NAMESPACE, join(directory, 'backup'), '--data', join(directory, 'a')], {}) as Parsed
      const code = await execute(parsed, { signal: new AbortController().signal, output: { out: () => {}, err: () => {} } })
      if (code !== 0) throw new Error(`the command has ended with ${code}`)
    }
  },
  'a scheduled backup': {
    options: directory => ({ backups: { to: join(directory, 'backups') } }),
    use: async cluster => {
      while (cluster.stats().backups?.last === undefined) {
        if (cluster.stats().backups?.state === 'failing') throw new Error('an attempt has failed')
        await sleep(20)
      }
    }
  },
  'a compaction': {
    use: async (cluster, { all: [node] }) => {
      for (let i = 0; i < 6; i++) await cluster.apply(new Uint8Array(900_000))
      await node.compact()
    }
  }
}

describe.concurrent('a machine whose first piece takes 6 s', () => {
  it.for(Object.entries(STORIES))('serves %s', { timeout: 90_000 }, async ([, { use, options }], { expect }) => {
    await using nodes = await LocalNodes.start(['a'])
    const machine = new Slow()
    const cluster = await nodes.all[0].join(NAMESPACE, { machine, bootstrap: { mode: 'force' }, ...options?.(nodes.directory) })
    await cluster.apply(Uint8Array.of(1))
    await use(cluster, nodes)
    expect([machine.snapshots, cluster.stats().snapshotFailure]).toEqual([2, undefined])
  })
})
