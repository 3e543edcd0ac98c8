import { execFile } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { root } from './program.js'

const committed = `${root}docs/reference/api`

it('the API reference is up to date, and every link in a doc comment leads to a part of it', async () => {
  const generated = await mkdtemp(join(tmpdir(), 'raftmesh-api-reference-'))
  onTestFinished(async () => { await rm(generated, { recursive: true }) })
  await promisify(execFile)(process.execPath, ['scripts/api-reference.js', generated], { cwd: root })

  const names = await readdir(generated)
  expect(await readdir(committed)).toEqual(names)
  for (const name of names) {
    const [actual, expected] = await Promise.all([committed, generated].map(async folder => await readFile(join(folder, name), 'utf8')))
    expect(actual === expected, `${name} is out of date: run "npm run docs:api"`).toBe(true)
  }
})
