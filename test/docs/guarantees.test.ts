import { existsSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { root } from './program.js'
import { namesIn, page, rowsOf } from './tables.js'

const text = page('guarantees.md')
const testsIn = (markdown: string): string[] => namesIn(markdown).filter(name => /^(test|integration)\//.test(name))

describe('the page of guarantees', () => {
  it('names a test for each guarantee', () => {
    const rows = rowsOf(text, 'guarantee')
    expect(rows.length).toBeGreaterThan(20)
    expect(rows.filter(([, , tests]) => testsIn(tests).length === 0)).toEqual([])
  })

  it('names only tests that exist', () => {
    expect(testsIn(text).filter(file => !existsSync(root + file))).toEqual([])
  })
})
