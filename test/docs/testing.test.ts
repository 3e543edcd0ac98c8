import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { SLOW } from '../../integration/support/test-lists.js'
import { MACHINE_SKIPS } from '../release/skips.js'
import { root } from './program.js'
import { namesIn, page, rowsOf } from './tables.js'

const rows = rowsOf(page('internals/testing.md'), 'subject')

it.each([['test', 1], ['integration', 2], ['integration/long', 3]])('the table of subjects fits the folders of %s/', (folder, column) => {
  const files = readdirSync(root + folder, { recursive: true, encoding: 'utf8' }).map(file => file.replaceAll('\\', '/'))
  const tests = files.filter(file => file.endsWith('.test.ts') && !/^(long|support)\//.test(file))
  const named = rows.flatMap(row => namesIn(row[column]))
  expect(named.filter(name => !tests.some(file => file.startsWith(name)))).toEqual([])
  expect(tests.filter(file => file.includes('/') && !named.some(name => file.startsWith(name)))).toEqual([])
})

it('lists the skips that a machine may cause', () => {
  expect(rowsOf(page('internals/testing.md'), 'machine').map(([cause]) => cause)).toEqual(MACHINE_SKIPS.map(({ cause }) => cause))
})

it('runs the nightly workflow on the Node that a release needs', () => {
  const [, major] = /must pass on that commit, on Node (\d+)/.exec(readFileSync(`${root}CONTRIBUTING.md`, 'utf8')) ?? []
  expect(readFileSync(`${root}.github/workflows/long-tests.yml`, 'utf8')).toContain(`node-version: '${major}'`)
})

it('has a test of each subject in `npm test`', () => {
  const quick = ['test', 'integration'].map(folder => readdirSync(root + folder, { recursive: true, encoding: 'utf8' })
    .map(file => file.replaceAll('\\', '/'))
    .filter(file => file.endsWith('.test.ts') && !file.startsWith('long/') && !SLOW.includes(`${folder}/${file}`)))
  const isTested = (row: string[]): boolean => quick.some((files, i) => namesIn(row[i + 1]).some(name => files.some(file => file.startsWith(name))))
  expect(rows.filter(row => !isTested(row)).map(([subject]) => subject)).toEqual([])
})
