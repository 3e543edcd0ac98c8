/** Runs `.ci/run` with stand-ins for node and npm. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'

/** The only real programs on the script's PATH. */
const SYSTEM_TOOLS = ['bash', 'dirname']

const NPM = `
  echo "npm $*" >> "$CALLS"
  [ "$*" != "$FAILING" ] || exit 7`

interface Run { readonly status: number | null, readonly stderr: string, readonly calls: string[], readonly timed: string[] }

/** @param failing - the arguments with which npm fails */
function runScript (failing = ''): Run {
  const directory = mkdtempSync(join(tmpdir(), 'raftmesh-ci-'))
  onTestFinished(() => { rmSync(directory, { recursive: true }) })
  const [bin, calls] = ['bin', 'calls'].map(name => join(directory, name))
  mkdirSync(bin)
  for (const tool of SYSTEM_TOOLS) symlinkSync(spawnSync('sh', ['-c', `command -v ${tool}`], { encoding: 'utf8' }).stdout.trim(), join(bin, tool))
  for (const [name, script] of Object.entries({ node: 'echo v26.1.0', npm: NPM, chromium: '' })) {
    writeFileSync(join(bin, name), `#!/usr/bin/env bash\n${script}\n`, { mode: 0o755 })
  }
  const env = { PATH: bin, CHROMIUM: join(bin, 'chromium'), CALLS: calls, FAILING: failing }
  const { status, stdout, stderr } = spawnSync(join(root, '.ci/run'), { cwd: directory, env, encoding: 'utf8' })
  const timed = [...stdout.matchAll(/^ +\d+ s {2}(.*)$/mg)].map(([, title]) => title)
  return { status, stderr, calls: readFileSync(calls, 'utf8').trimEnd().split('\n'), timed }
}

describe('.ci/run', () => {
  it("runs npm test and test:risks on the machine's Node", () => {
    expect(runScript()).toEqual({
      status: 0,
      stderr: '',
      calls: ['npm ci', 'npm test', 'npm run test:risks'],
      timed: ['npm ci (Node v26.1.0)', 'npm test (Node v26.1.0)', 'npm run test:risks (Node v26.1.0)', 'in all']
    })
  })

  it.each(['ci', 'test', 'run test:risks'])('ends with the status of npm %s if that fails, and still prints the times', failing => {
    const { status, calls, timed } = runScript(failing)
    expect(status).toBe(7)
    expect(calls.at(-1)).toBe(`npm ${failing}`)
    expect(timed.slice(-2)).toEqual([expect.stringMatching(`^npm ${failing} .*: failed$`), 'in all'])
  })
})
