/**
 * Runs the fixed programs of the releases before the last one against today's build.
 * With `ON_OWN_RELEASE=1`, each runs against the release for which it was written.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { cp, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { TESTED_RELEASE } from '../../../test/compatibility/old-programs/last-release.js'
import { builtCheckout, CHECKOUT_VARIABLES, root } from '../../../test/compatibility/old-version.js'

const PROGRAMS = join(root, 'test/compatibility/old-programs/programs')

/** The packages that programs import besides `raftmesh`. */
const PACKAGES = ['keyv', '@nestjs']

const releases = readdirSync(PROGRAMS, { withFileTypes: true }).filter(entry => entry.isDirectory()).map(({ name }) => name)

/** Runs a program in a new project that has this checkout as its `raftmesh`. The package's `exports` keep it from the internals. */
async function runProgram (file: string, checkout: string): Promise<{ code: number | null, output: string }> {
  const project = await mkdtemp(join(tmpdir(), 'raftmesh-program-'))
  onTestFinished(async () => { await rm(project, { recursive: true }) })
  await cp(PROGRAMS, project, { recursive: true })
  await mkdir(join(project, 'node_modules'))
  await symlink(checkout, join(project, 'node_modules/raftmesh'))
  for (const name of PACKAGES) await symlink(join(checkout, 'node_modules', name), join(project, 'node_modules', name))

  const child = spawn(process.execPath, [file], { cwd: project, stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => { output += data.toString() })
  const [code] = await once(child, 'close') as [number | null]
  return { code, output }
}

it('the tests of the last release run, and each earlier one has programs', () => {
  const earlier = [...CHECKOUT_VARIABLES.keys()]
  expect(earlier.pop()).toBe(TESTED_RELEASE)
  expect(releases).toEqual(expect.arrayContaining(earlier))
})

describe.each(releases)('the programs of %s', commit => {
  it.each(readdirSync(join(PROGRAMS, commit)))('%s works', async file => {
    const { code, output } = await runProgram(join(commit, file), process.env.ON_OWN_RELEASE === '1' ? await builtCheckout(commit) : root)
    expect(code, output).toBe(0)
  })
})
