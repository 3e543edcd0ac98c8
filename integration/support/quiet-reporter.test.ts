import { spawnSync } from 'node:child_process'
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../test/compatibility/old-version.js'

const fileWith = (name: string, body: string): string => `
  beforeAll(() => { console.log('${name} prepares') })
  it('warns', async () => {
    process.emitWarning('${name} warns')
    await new Promise(resolve => setTimeout(resolve, 5))
  })
  it('ends', async () => { ${body} })`

/** Runs these test files with the reporter. Each has a budget of 1 ms. */
async function run (files: Record<string, string>): Promise<{ status: number | null, output: string }> {
  const project = await mkdtemp(join(tmpdir(), 'raftmesh-reporter-'))
  onTestFinished(async () => { await rm(project, { recursive: true }) })
  await symlink(join(root, 'node_modules'), join(project, 'node_modules'), 'junction')
  await writeFile(join(project, 'vitest.config.mjs'), `
    import { QuietReporter } from ${JSON.stringify(join(root, 'test/support/quiet-reporter.ts'))}
    export default {
      cacheDir: 'cache',
      test: { globals: true, pool: 'threads', reporters: [new QuietReporter(() => 1)], setupFiles: ${JSON.stringify(join(root, 'test/support/capture-warnings.ts'))} }
    }`)
  for (const [name, body] of Object.entries(files)) await writeFile(join(project, `${name}.test.js`), fileWith(name, body))
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(root, 'node_modules/vitest/vitest.mjs'), 'run'], {
    cwd: project, encoding: 'utf8', env: { ...process.env, NO_COLOR: '1' }
  })
  return { status, output: stdout + stderr }
}

it('prints nothing of a passing file, and names it without failing if it is over its budget', async () => {
  const { status, output } = await run({ good: '' })
  expect(output).not.toMatch(/prepares|warns/)
  expect(output).toMatch(/longer than their budget.*\n {2}good\.test\.js/)
  expect(status).toBe(0)
})

it('prints all output of a file that fails or leaves an unhandled error, and none of the others', async () => {
  const { status, output } = await run({
    good: '', bad: 'throw new Error("wrong")', careless: 'Promise.reject(new Error("lost")); await new Promise(resolve => setTimeout(resolve, 5))'
  })
  for (const text of ['bad prepares', 'bad warns', 'Error: wrong', 'careless prepares', 'careless warns', 'Error: lost']) expect(output).toContain(text)
  expect(output).not.toMatch(/good (prepares|warns)/)
  expect(status).toBe(1)
})
