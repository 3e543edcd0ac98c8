import { chmod, cp, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach } from 'vitest'
import { migrationReport } from '../../src/offline/migrate.js'
import type { MigrationReport } from '../../src/offline/migrate.js'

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

const FIXTURES = fileURLToPath(new URL('../fixtures/format-1/', import.meta.url))

export const expected = JSON.parse(await readFile(join(FIXTURES, 'expected.json'), 'utf8')) as Expected
export const [APP, SECRET, LIST] = ['/raft/app', '/raft/secret', '/raft/list']

export const latin1 = (bytes: Uint8Array | undefined): string | undefined => bytes === undefined ? undefined : Buffer.from(bytes).toString('latin1')

/** Gives each test of the file a temporary directory for copies of the fixtures. */
export function useFixtures (): {
  path: (name: string) => string, copy: (fixture: Fixture) => Promise<string>, report: (fixture: Fixture) => Promise<MigrationReport>
} {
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
