/** Lets a version of the package write an encrypted data directory, with marked names in every table. */
import { hash, randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { ENCRYPTION_KEY, startNode } from '../../test/compatibility/stored-data/nodes.js'
import { markedName } from './marked-names.js'
import type { Cluster, RaftNode } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

/** `MAIN` also has the data of an earlier membership. The node has left `LEFT`, so all of its data is set aside. */
export const [MAIN, SECOND, LEFT] = ['/raft/main', '/raft/second', '/raft/left']
export const KINDS = ['aside', 'deleted', 'item', 'job', 'key', 'left', 'lock', 'queue', 'second']

const BATCH = 500
const OPTIONS = { preset: 'local', encryptionKey: ENCRYPTION_KEY } as const

/** Joins a namespace without ever founding it, so that lost data cannot pass for an empty group. */
export const rejoin = async (node: RaftNode, namespace: string): Promise<Cluster> =>
  await node.join(namespace, { ...OPTIONS, bootstrap: { mode: 'join' } })

export const found = async (node: RaftNode, namespace: string): Promise<Cluster> =>
  await node.join(namespace, { ...OPTIONS, bootstrap: { mode: 'force' } })

export async function writeKeyFile (path: string): Promise<string> {
  await writeFile(path, ENCRYPTION_KEY, { mode: 0o600 })
  return path
}

/** Sets keys with new names and random values. Returns the names. */
export async function setKeys (cluster: Cluster, kind: string, count: number, valueBytes = 400): Promise<string[]> {
  const names = Array.from({ length: count }, () => markedName(kind))
  for (let from = 0; from < count; from += BATCH) {
    await cluster.batch(names.slice(from, from + BATCH).map(key => ({ type: 'set', key, value: randomBytes(valueBytes) })))
  }
  return names
}

/** Returns a hash of the keys that {@link setKeys} has written, with their values and revisions, and the number of these keys. */
export async function keysOf (cluster: Cluster): Promise<string> {
  const lines: string[] = []
  for await (const { key, value, modRevision, createRevision, version } of cluster.rows({ prefix: 'classified' })) {
    lines.push([Buffer.from(key).toString(), hash('sha256', value), modRevision, createRevision, version].join())
  }
  return `${lines.length} keys, ${hash('sha256', lines.join('\n'))}`
}

/** The names of the recipes in `MAIN`. */
export interface Recipes { readonly lock: string, readonly queue: string }

/** Returns what a program can read in `MAIN` and `SECOND`. */
export async function stateOf (node: RaftNode, { lock, queue }: Recipes): Promise<unknown> {
  const [main, second] = [await rejoin(node, MAIN), await rejoin(node, SECOND)]
  return {
    keys: [await keysOf(main), await keysOf(second)],
    isLocked: await main.tryLock(lock) === undefined,
    items: (await main.queue(queue).list('ready', { limit: 100 })).map(({ id, value }) => [id, Buffer.from(value).toString()]),
    jobs: (await main.cron.list()).map(({ name }) => name)
  }
}

async function writeRecipes (cluster: Cluster): Promise<Recipes> {
  const recipes = { lock: markedName('lock'), queue: markedName('queue') }
  const queue = cluster.queue(recipes.queue)
  await queue.pushMany(Array.from({ length: 20 }, (_, i) => ({ id: markedName('item'), value: `item ${i}` })))
  for (const item of await queue.pop({ limit: 5 })) await item.ack()
  await cluster.cron.add({ name: markedName('job'), schedule: '0 0 1 1 *', delivery: 'at-least-once' })
  await (await cluster.lock(markedName('lock'))).release()
  await cluster.lock(recipes.lock, { ttl: '1d' })
  return recipes
}

/** Lets the node leave two groups of another node, and take over one of them as a new member. */
async function setAside (raftmesh: Raftmesh, node: RaftNode, otherDir: string): Promise<void> {
  await using other = await startNode(raftmesh, otherDir, () => [node])
  await Promise.all([[MAIN, 'aside'], [LEFT, 'left']].map(async ([namespace, kind]) => {
    const first = await found(node, namespace)
    await setKeys(first, kind, 1_000)
    const heir = await rejoin(other, namespace)
    await heir.ready()
    await first.leave()
    if (namespace === LEFT) return
    await heir.deleteRange({ prefix: 'classified' })
    await (await rejoin(node, namespace)).ready()
    await heir.leave()
  }))
}

/** Writes a data directory, and stops its node. */
export async function writeNamedData (raftmesh: Raftmesh, dataDir: string): Promise<{ recipes: Recipes, state: unknown }> {
  await using node = await startNode(raftmesh, dataDir)
  await setAside(raftmesh, node, `${dataDir}-other`)
  const [main, second] = [node.raft.joined(MAIN) as Cluster, await found(node, SECOND)]
  await setKeys(second, 'second', 100)
  await setKeys(main, 'key', 2_000)
  const recipes = await writeRecipes(main)
  const doomed = await setKeys(main, 'deleted', 2_000)
  await node.compact()
  await main.deleteRange({ prefix: 'classified-deleted' })
  // The compaction of these deletions leaves names in LevelDB's MANIFEST and LOG.
  await node.compact()
  // The deletions of these stay in LevelDB's files.
  for (const key of doomed.slice(0, 10)) await main.set(key, 'again')
  await main.close()
  await (await rejoin(node, MAIN)).deleteRange({ prefix: 'classified-deleted' })
  await Promise.all([node.raft.joined(MAIN)?.close(), second.close()])
  return { recipes, state: await stateOf(node, recipes) }
}
