import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../compatibility/old-version.js'
import { allJobs, chooseJobs } from './jobs.js'

const jobs = allJobs(root)
const names = (...only: string[]): string[] => chooseJobs(jobs, only).map(({ name }) => name)

it('has one job for each long file, and for each kind of proof', () => {
  const files = readdirSync(join(root, 'integration/long'), { recursive: true, encoding: 'utf8' }).filter(file => file.endsWith('.test.ts'))
  expect(names('integration/long/').slice(1).sort()).toEqual(files.map(file => `integration/long/${file}`).sort())
  expect(new Set(names()).size).toBe(jobs.length)
  expect([...new Set(jobs.map(({ part }) => part))].sort()).toEqual([
    'faults', 'installs', 'integration', 'lint', 'long', 'mutants', 'prepare', 'shop', 'simulation', 'spawned', 'unit', 'upgrades'
  ])
})

it('chooses a part or a file after the preparation, and names the parts after a mistake', () => {
  expect(names('simulation')).toEqual(['prepare', 'fixed-seeds', 'fresh-seeds'])
  expect(names('integration', 'integration/long/api/sessions')).toEqual(['prepare', 'integration', 'integration/long/api/sessions.test.ts'])
  expect(() => names('mutant')).toThrow(/no part "mutant": choose from .*mutants/)
})
