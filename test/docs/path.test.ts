import { posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import { page } from './tables.js'

/** The pages of the README's numbered list, relative to `docs/`. */
const path = [...page('../README.md').matchAll(/^\d+\. \[[^\]]+\]\(docs\/([^)]+)\)/mg)].map(([, name]) => name)

describe('the path from the README to production', () => {
  it('has at most five pages and 4,200 words', () => {
    expect(path.length).toBeGreaterThan(1)
    expect(path.length).toBeLessThanOrEqual(5)
    expect(path.flatMap(name => page(name).match(/\S+/g) ?? []).length).toBeLessThanOrEqual(4_200)
  })

  it('leads from each page to the next', () => {
    const next = path.slice(0, -1).map(name => posix.join(posix.dirname(name), /^Next: .*\((.+)\)\.$/m.exec(page(name))?.[1] ?? ''))
    expect(next).toEqual(path.slice(1))
  })
})
