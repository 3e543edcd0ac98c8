/** The store of a node in a process of its own, so that a test can fill its disk and kill it. */
import { closeSync, openSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { Key } from 'interface-datastore'
import { Level } from 'level'
import { openNodeStore } from '../../src/index.js'
import { collectGarbage } from '../../test/support/collect-garbage.js'
import { serve } from '../../test/support/rpc.js'
import { checkedRounds, writeRound } from '../storage/random-rows.js'
import type { NodeStore } from '../../src/index.js'

export interface StoreMethods {
  open: (args: { dataDir: string }) => Promise<void>
  /** Opens the database with LevelDB's own lock only, as earlier versions of raftmesh do. */
  openLevel: (args: { dataDir: string }) => Promise<void>
  /** Opens the store while only `spare` file descriptors are free. */
  openWithDescriptors: (args: { dataDir: string, spare: number }) => Promise<void>
  /** Forgets the open store, and collects the garbage. */
  drop: () => Promise<void>
  /** Gives up the rights of root, which no mode of a file restricts. */
  becomeUser: (args: { uid: number }) => Promise<void>
  /** Writes like raftmesh, with a sync, so the data must survive a crash after this resolves. */
  write: (args: { key: string }) => Promise<void>
  has: (args: { key: string }) => Promise<boolean>
  /** Writes a segment file. */
  writeRound: () => Promise<void>
  checkedRounds: () => Promise<number>
  /** Writes like libp2p, without a sync. */
  put: (args: { key: string, bytes: number }) => Promise<void>
}

const utf8 = new TextEncoder()
let opened: NodeStore | undefined
let level: Level | undefined

function node (): NodeStore {
  if (opened === undefined) throw new Error('The store is not open')
  return opened
}

function takeAllDescriptors (): number[] {
  const taken: number[] = []
  try {
    for (;;) taken.push(openSync(process.execPath, 'r'))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EMFILE') throw error
    return taken
  }
}

const methods: StoreMethods = {
  open: async ({ dataDir }) => { opened = await openNodeStore(dataDir) },
  openLevel: async ({ dataDir }) => {
    level = new Level(dataDir)
    await level.open()
  },
  openWithDescriptors: async ({ dataDir, spare }) => {
    const taken = takeAllDescriptors()
    for (const descriptor of taken.splice(0, spare)) closeSync(descriptor)
    try {
      opened = await openNodeStore(dataDir)
    } finally {
      for (const descriptor of taken) closeSync(descriptor)
    }
  },
  drop: async () => {
    opened = undefined
    for (let i = 0; i < 3; i++) {
      collectGarbage()
      await setImmediate()
    }
  },
  becomeUser: async ({ uid }) => { process.setuid?.(uid) },
  write: async ({ key }) => { await node().store.batch([{ type: 'put', key: utf8.encode(key), value: new Uint8Array(100) }], { sync: true }) },
  has: async ({ key }) => await node().store.get(utf8.encode(key)) !== undefined,
  writeRound: async () => { await writeRound(node().store) },
  checkedRounds: async () => await checkedRounds(node().store),
  put: async ({ key, bytes }) => { await node().datastore.put(new Key(key), new Uint8Array(bytes)) }
}

serve({ ...methods })
