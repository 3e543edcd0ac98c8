import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { expect, it } from 'vitest'
import { createVitest, parseCLI } from 'vitest/node'
import { root } from './compatibility/old-version.js'

const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { scripts: Record<string, string> }
const portable = (file: string): string => file.replaceAll('\\', '/')

/** Asks Vitest which files a script of package.json runs with `createNode`. */
async function filesOf (script: string): Promise<string[]> {
  const files: string[] = []
  for (const command of scripts[script].split(' && ').filter(command => command.startsWith('vitest run'))) {
    const { options, filter } = parseCLI(command)
    const vitest = await createVitest('test', { ...options, root, watch: false, reporters: [{}] })
    try {
      const specifications = await vitest.globTestSpecifications(filter)
      files.push(...specifications.filter(({ project }) => project.name !== 'spawned').map(({ moduleId }) => portable(relative(root, moduleId))))
    } finally {
      await vitest.close()
    }
  }
  return files
}

const all = readdirSync(root, { withFileTypes: true })
  .filter(entry => entry.isDirectory() && !/^(\.|node_modules$|dist$)/.test(entry.name))
  .flatMap(({ name }) => readdirSync(join(root, name), { recursive: true, encoding: 'utf8' }).map(file => portable(join(name, file))))
  .filter(file => /\.(test|spec)\.[cm]?ts$/.test(file) && !file.includes('node_modules'))
const isLong = (file: string): boolean => file.startsWith('integration/long/')

// test/release/jobs.test.ts shows that `test:release` has a job for each long file.
it('runs each test file outside integration/long/ once, in `npm test` or in `test:risks`', async () => {
  const inCi = [...await filesOf('test'), ...await filesOf('test:risks')]
  expect(inCi.filter(file => !isLong(file)).sort()).toEqual(all.filter(file => !isLong(file)).sort())
})
