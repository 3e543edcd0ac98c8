import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import ts from 'typescript'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const guide = await readFile(join(root, 'docs/guide/testing-your-program.md'), 'utf8')
/** The first line of each example is a comment with the name of its file. */
const examplesOf = (page: string): Array<{ name: string, code: string }> =>
  [...page.matchAll(/^```(?:ts|js)\n(\/\/ (\S+)\n[^]*?)^```$/mg)].map(([, code, name]) => ({ name, code }))
const examples = examplesOf(guide)
const machineFiles = examplesOf(await readFile(join(root, 'docs/guide/state-machines.md'), 'utf8'))

/** vitest loads an installed package with Node itself. It must do the same with the link to this checkout. */
const config = "export default { test: { include: ['*.test.ts'], server: { deps: { external: [/\\/dist\\/src\\//] } } } }"

let project: string

beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'raftmesh-testing-guide-'))
  for (const folder of ['node_modules', 'tmp']) await mkdir(join(project, folder))
  await symlink(root, join(project, 'node_modules/raftmesh'), 'junction')
  await symlink(join(root, 'node_modules/vitest'), join(project, 'node_modules/vitest'), 'junction')
  await writeFile(join(project, 'vitest.config.mjs'), config)
  for (const { name, code } of [...examples, ...machineFiles]) await writeFile(join(project, name), code)
})

afterAll(async () => { await rm(project, { recursive: true }) })

/** Runs Node in the project until it ends by itself, and checks that no mesh has left a file. Returns the output. */
async function run (...args: string[]): Promise<string> {
  const temporary = join(project, 'tmp')
  const env = { ...process.env, NO_COLOR: '1', TMPDIR: temporary, TEMP: temporary }
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: project, env }).catch((error: Error & { stdout: string }) => {
    throw new Error(`${error.message}\n${error.stdout}`)
  })
  expect((await readdir(temporary)).filter(name => name.startsWith('raftmesh'))).toEqual([])
  return stdout
}

const testCount = examples.flatMap(({ code }) => code.match(/^test\(/mg) ?? []).length

describe('the examples in the guide to testing', () => {
  it('all have a file name', () => {
    expect(examples).toHaveLength(guide.match(/^```(?:ts|js)$/mg)?.length ?? NaN)
  })

  it('pass as printed with vitest', async () => {
    const output = await run('node_modules/vitest/vitest.mjs', 'run', '--testTimeout', '30000')
    expect(output).toMatch(new RegExp(`Tests +${testCount} passed`))
  })

  it.each(['snapshot', 'restore'])('fail if %s of the state machine throws', async method => {
    const [{ name, code }] = machineFiles
    onTestFinished(async () => { await writeFile(join(project, name), code) })
    await writeFile(join(project, name), code.replace(new RegExp(` ${method} \\(.*`), "$& throw new Error('broken')"))
    await expect(run('node_modules/vitest/vitest.mjs', 'run', 'votes', '--testTimeout', '30000')).rejects.toThrow(/Tests +2 failed/)
  })
})

it('the program in the guide to state machines counts on after a restart', async () => {
  for (const { name, code } of machineFiles) {
    await writeFile(join(project, name.replace(/ts$/, 'js')), ts.transpile(code, { target: ts.ScriptTarget.ES2022 }, name))
  }
  expect([await run('vote.mjs'), await run('vote.mjs')]).toEqual(['1\n', '2\n'])
})
