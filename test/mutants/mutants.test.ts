import { existsSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { readCatchers } from './gate/catchers.js'
import { table, withTable } from './gate/table.js'
import { areas, mutants } from './index.js'
import { PatchError, patched } from './mutant.js'
import type { Mutant } from './mutant.js'

const mutant: Mutant = { name: 'less', bug: 'less is taken for more', file: 'a.ts', find: 'a > b', replace: 'a < b', caughtBy: 'core', seeds: 1 }

describe('the list of bugs', () => {
  it.each(mutants.map(m => [m.name, m] as const))('%s fits the sources', (_name, m) => {
    const source = readFileSync(m.file, 'utf8')
    expect(patched(source, m)).not.toBe(source)
    // A simulation suite needs a number of seeds. A test needs none, but its file must exist.
    if (m.caughtBy.endsWith('.test.ts')) expect([m.seeds, existsSync(m.caughtBy)]).toEqual([undefined, true])
    else expect(m.seeds).toBeGreaterThan(0)
  })

  it('has a recorded catcher for each bug, and for no other', async () => {
    const kinds = Object.entries(await readCatchers('.')).map(([name, catcher]) => [name, typeof catcher])
    expect(Object.fromEntries(kinds), 'npm run test:mutants -- --only NAME --write records a catcher')
      .toEqual(Object.fromEntries(mutants.map(({ name, seeds }) => [name, seeds === undefined ? 'string' : 'number'])))
  })

  it('has no duplicates', () => {
    expect(new Set(mutants.map(m => m.name)).size).toBe(mutants.length)
    expect(new Set(mutants.map(m => m.bug)).size).toBe(mutants.length)
  })
})

describe('a patch', () => {
  it('replaces one place, with exactly the given text', () => {
    expect(patched('if (a > b) c()', mutant)).toBe('if (a < b) c()')
    expect(patched('if (a > b) c()', { ...mutant, replace: "$& $'" })).toBe("if ($& $') c()")
  })

  it('does not depend on white space and comments', () => {
    expect(patched('/** a > b */\nif (a // more\n  >b) c("//")', mutant)).toBe('/** a > b */\nif (a < b) c("//")')
  })

  it('is refused if its place is missing or not unique', () => {
    expect(() => patched('if (a >= b) c()', mutant)).toThrow(PatchError)
    expect(() => patched('a > b || a > b', mutant)).toThrow(/'less' does not fit a.ts .* 2 times/)
  })
})

describe('the table', () => {
  const caught = new Map(mutants.map(m => [m, { result: 'caught', by: 'election safety', catcher: m.seeds === undefined ? 'a test' : 7 } as const]))

  it('has a line for each bug, by area, and replaces the previous table', () => {
    const text = `before\n<!-- mutants: written by npm run test:mutants -- --write -->\nTHE LAST ONE\n<!-- /mutants -->\nafter`
    const once = withTable(text, caught)
    expect(withTable(once, caught)).toBe(once)
    expect(once).not.toContain('THE LAST ONE')
    expect(once).toMatch(/^before\n[^]*\nafter$/)
    expect(table(caught).split('\n')).toHaveLength(2 + areas.length + mutants.length)
  })

  it('keeps the lines of bugs that did not run', () => {
    const text = withTable('<!-- mutants: written by npm run test:mutants -- --write -->\n<!-- /mutants -->', caught)
    const [first] = mutants
    const changed = withTable(text, new Map([[first, { result: 'caught', by: 'another oracle', catcher: 8 }]]))
    const lines = changed.split('\n').filter((line, i) => line !== text.split('\n')[i])
    expect(lines).toEqual([`| ${first.bug} (\`${first.name}\`) | another oracle | 8 |`])
    expect(withTable(changed, caught)).toBe(text)
  })

  it('is not written if a bug was not caught, or if the markers are missing', () => {
    expect(() => table(new Map())).toThrow(/was not caught/)
    expect(() => withTable('no markers', caught)).toThrow(/no place/)
  })
})
