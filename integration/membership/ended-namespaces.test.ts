import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { programPath } from '../../test/support/program.js'

/** The fields that may keep the name of a namespace after its end, each for a reason. */
const MAY_KEEP = [
  // Data that is still on the disk, and the marker of a deletion.
  /KeyIndex\.#groups: g\d*\/raft\/ended-(?!destroy|drop)/, /\.#deleted: \/raft\/ended-destroy/,
  // "Safe to stop" tells a namespace that has ended from one that the program has yet to join.
  /\.#isLoading: /,
  // Without its counter, a stream could use a nonce twice.
  /Direction\.#counters: /,
  // These forget their oldest entries by themselves.
  /RateLimit\.#counts: /, /BackupStore\.#added: /
]

it('a node keeps nothing of a namespace that was closed, left, destroyed, dropped, removed, failed or given up', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-ended-'))
  onTestFinished(async () => { await rm(directory, { recursive: true, force: true }) })
  const { stdout } = await promisify(execFile)(process.execPath, [programPath('integration/membership/ended-namespaces-process.js'), directory])
  const { parts, names } = JSON.parse(stdout) as { parts: string[], names: string[] }
  expect(parts).toEqual([])
  expect(names.filter(path => !MAY_KEEP.some(field => field.test(path)))).toEqual([])
  expect(names).toContainEqual(expect.stringContaining('#deleted'))
}, 180_000)
