import { chmod, cp, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach } from 'vitest'
import { hex } from '../../../src/base/bytes.js'
import { KeyRing } from '../../../src/crypto/index.js'
import { KvMachine } from '../../../src/kv/index.js'
import { migrationReport } from '../../../src/recovery/offline/migrate.js'
import { openDatabase } from '../../../src/recovery/offline/migration/database.js'
import { openStoredGroup, storedEntries } from '../../../src/recovery/restore/stored-group.js'
import { decodePolicy } from '../../../src/access/policy.js'
import { openNodeStore } from '../../../src/storage/index.js'
import type { MigrationReport } from '../../../src/recovery/offline/migrate.js'
import type { OrderedStore } from '../../../src/storage/index.js'

/** A row, with its bytes as Latin-1. */
export interface TextRow { key: string, value: string, createRevision: number, modRevision: number, version: number, lease: number }

/** A key-value namespace, as the old version read it. */
export interface ExpectedKv {
  clusterId: string
  lastIndex: number
  rows: TextRow[]
  config: unknown[]
  history: Record<string, unknown[]>
  events: unknown[]
  jobs: unknown[]
  policy: { admission?: string, authorized: string[], roles: unknown[] }
}

interface Expected {
  key: string
  single: { peer: string, app: ExpectedKv, lookalike: string[] }
  three: { peers: Record<'a' | 'b' | 'c', string>, app: ExpectedKv, secret: ExpectedKv, list: { clusterId: string, items: string[] } }
}

export type Fixture = 'a' | 'b' | 'c' | 'single'

const FIXTURES = fileURLToPath(new URL('../../fixtures/format-1/', import.meta.url))

export const expected = JSON.parse(await readFile(join(FIXTURES, 'expected.json'), 'utf8')) as Expected
export const [APP, SECRET, LIST] = ['/raft/app', '/raft/secret', '/raft/list']

export const latin1 = (bytes: Uint8Array | undefined): string | undefined => bytes === undefined ? undefined : Buffer.from(bytes).toString('latin1')

interface Fixtures {
  path: (name: string) => string, copy: (fixture: Fixture) => Promise<string>, report: (fixture: Fixture) => Promise<MigrationReport>
}

/** Gives each test of the file a temporary directory for copies of the fixtures. */
export function useFixtures (): Fixtures {
  let directory = ''
  let copies = 0
  beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-migrate-')) })
  afterEach(async () => { await rm(directory, { recursive: true, force: true }) })
  const path = (name: string): string => join(directory, name)
  const copy = async (fixture: Fixture): Promise<string> => {
    const dataDir = path(`${fixture}-${copies++}`)
    await cp(join(FIXTURES, fixture), dataDir, { recursive: true })
    // As the old version created it.
    await chmod(dataDir, 0o755)
    return dataDir
  }
  return { path, copy, report: async fixture => await migrationReport({ dataDir: await copy(fixture), encryptionKey: expected.key }) }
}

export async function inDatabase<T> (dataDir: string, use: (store: OrderedStore) => Promise<T>): Promise<T> {
  await using database = await openDatabase(dataDir)
  return await use(database.store)
}

/** Returns all records of a directory's LevelDB database. */
export async function recordsOf (dataDir: string): Promise<string[]> {
  return await inDatabase(dataDir, async store => {
    const records: string[] = []
    for await (const page of store.range({ gte: Uint8Array.of(0), lt: Uint8Array.of(0xff) })) {
      records.push(...page.map(([key, value]) => `${hex(key)} ${hex(value)}`))
    }
    return records
  })
}

/** Returns the state of a kept namespace, without what is random or depends on the time. */
export async function stateOf (dataDir: string, namespace: string): Promise<{ clusterId: string, content: unknown[], replaced: unknown }> {
  await using node = await openNodeStore(dataDir)
  const { storage, initial, isKv } = await openStoredGroup(node.store, namespace, new KeyRing(expected.key))
  const content: unknown[] = []
  if (isKv) {
    const machine = new KvMachine({ store: node.store, namespace, vault: storage.vault })
    await machine.open()
    const { rows } = await machine.rows({ from: new Uint8Array(0), limit: 1_000 })
    content.push(machine.revision, ...rows.map(({ key, value, version, modRevision }) => [latin1(key), latin1(value), version, modRevision]))
    await machine.close()
  }
  for (const { meta, digest } of storage.snapshots()) content.push([meta.index, hex(digest)])
  for await (const { index, kind, data } of storedEntries(storage, initial.prevIndex + 1, initial.lastIndex)) {
    content.push([index, kind === 'command' ? latin1(data) : kind])
  }
  await storage.close()
  const { merge } = decodePolicy(initial.configurations.at(-1)?.configuration.policy as string)
  return { clusterId: hex(storage.identity?.clusterId as Uint8Array), content, replaced: merge?.replaced }
}
