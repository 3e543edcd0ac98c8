import { describe, expect, it } from 'vitest'
import { Fingerprints } from './fingerprint.js'

const TEST = 'integration/a.test.ts'
const FILES: Readonly<Record<string, string>> = {
  [TEST]: `
    import { start } from './helper.js'
    import { createNode } from '../src/index.js'
    it('works', () => { expect(start(createNode, 'guide/page.md', new URL('data', import.meta.url))).toMatch(/one/) })`,
  'integration/helper.ts': 'export const start = (name: string) => [programPath(`examples/${name}/main.js`), 5n, "/v1/kv"]',
  'integration/data/stored.bin': 'bytes',
  'examples/kv/main.ts': 'cluster.set(1)',
  'docs/guide/page.md': 'a snippet',
  'docs/guide/other.md': 'prose'
}

const fingerprint = (files: Record<string, string>, test = TEST): string => new Fingerprints(new Map(Object.entries(files))).of(test)

function after (file: string, from: string, to: string): string {
  expect(FILES[file]).toContain(from)
  return fingerprint({ ...FILES, [file]: FILES[file].replace(from, to) })
}

describe('the fingerprint of a test file', () => {
  it.each([
    ['an expectation', TEST, '/one/', '/two/'],
    ['a skipped test', TEST, 'it(', 'it.skip('],
    ['a module of the product', TEST, 'src/index', 'src/spawn/index'],
    ['a number in a helper', 'integration/helper.ts', '5n', '6n'],
    ['a string that only looks like a path', 'integration/helper.ts', '/v1/kv', '/v2/kv'],
    ['a program that a helper starts', 'examples/kv/main.ts', 'set', 'put'],
    ['a page that it reads', 'docs/guide/page.md', 'a', 'another'],
    ['a fixture in a folder', 'integration/data/stored.bin', 'bytes', 'other']
  ])('changes with %s', (_name, file, from, to) => { expect(after(file, from, to)).not.toBe(fingerprint(FILES)) })

  it.each([
    ['a comment', TEST, 'it(', '// A comment.\n it('],
    ['a title', TEST, 'works', 'still works'],
    ['a type', 'integration/helper.ts', 'string', 'Name'],
    ['a page that it does not read', 'docs/guide/other.md', 'prose', 'more']
  ])('ignores %s', (_name, file, from, to) => { expect(after(file, from, to)).toBe(fingerprint(FILES)) })

  it('stays when the test and its helpers move', () => {
    const moved = Object.entries(FILES).map(([file, text]) => [file.replace('integration/', 'integration/long/'), text.replace('../src', '../../src')])
    expect(fingerprint(Object.fromEntries(moved), 'integration/long/a.test.ts')).toBe(fingerprint(FILES))
  })
})
