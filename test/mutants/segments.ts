import { inFile } from './mutant.js'
import type { Mutant } from './mutant.js'

export const segments: readonly Mutant[] = [
  ...inFile('src/storage/segments/run-list.ts', [
    {
      name: 'record-before-files',
      bug: 'The record of the runs is written before the names of its new files are synced',
      find: 'await shelf.sync()',
      replace: 'const changed = onChange\nonChange = () => { changed?.(); shelf.sync().catch(() => {}) }',
      caughtBy: 'test/storage/segments/runs.test.ts'
    },
    {
      name: 'fold-stores-earlier-index',
      bug: 'A fold stores the applied index at which it began, although a write has landed since',
      find: 'async change ({ removed, added, ops, version, onChange }: ListChange): Promise<void> {',
      replace: 'async change ({ removed, added, ops, version = this.version, onChange }: ListChange): Promise<void> {',
      caughtBy: 'test/storage/segments/runs.test.ts'
    },
    {
      name: 'segment-deleted-under-view',
      bug: 'A view does not hold its segments, so a fold deletes them while it is read',
      find: 'const held = segmentsOf(runs)',
      replace: 'const held = segmentsOf([])',
      caughtBy: 'nodes',
      seeds: 100
    },
    {
      name: 'segment-deleted-before-record',
      bug: 'The segments that a fold has replaced are deleted before its record is durable',
      find: 'vault.put(at, encodeRunRecord(at, record))], { sync: true })',
      replace: 'vault.put(at, encodeRunRecord(at, record))], { sync: version !== undefined })',
      caughtBy: 'test/storage/segments/runs.test.ts'
    }
  ]),
  ...inFile('src/storage/segments/runs.ts', [
    {
      name: 'deletion-dropped-above-older-run',
      bug: 'A fold drops a deletion although an older run has the key, so the key returns',
      find: 'isOldest: removed[0] === this.#list.runs[0]',
      replace: 'isOldest: true',
      caughtBy: 'test/storage/segments/runs.test.ts'
    },
    {
      name: 'record-loaded-after-write',
      bug: 'A change of the key reads the record of a new namespace again, which deletes all its segments',
      find: 'this.#isLoaded = true\nconst { promise: ended',
      replace: 'const { promise: ended',
      caughtBy: 'test/storage/segments/new-generation.test.ts'
    }
  ]),
  ...inFile('src/storage/segments/segment-builder.ts', [
    {
      name: 'nonce-used-twice',
      bug: 'The key of a segment does not depend on its rows, so a process that is resumed twice seals two texts with one key and nonce',
      find: 'hmac.update(stored.subarray(at, at + HASHED_BYTES))',
      replace: '',
      caughtBy: 'test/storage/segments/runs.test.ts'
    }
  ])
]
