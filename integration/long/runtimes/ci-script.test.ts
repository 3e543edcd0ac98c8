/** Runs `.ci/run` with stand-ins for node, npm and the tools of conda-forge. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { root } from '../../../test/compatibility/old-version.js'

/** The only real programs on the script's PATH. */
const SYSTEM_TOOLS = ['bash', 'chmod', 'dirname', 'ln', 'mkdir', 'mktemp', 'rm']

const NPM = `
  if [ "$*" = 'config get globalconfig' ]; then echo "npmrc-of-$(node --version)"; exit; fi
  echo "npm $* on $(node --version)\${npm_config_globalconfig:+ with $npm_config_globalconfig}" >> "$CALLS"
  [ "$*" != "$FAILING" ] || exit 7`

/** Installs this version of Node, and an npm that must not be used. */
const installing = (version: string): string => `
  echo "\${0##*/} \${*:1:4} FOLDER \${*:6}" >> "$CALLS"
  mkdir -p "$5/bin"
  printf '#!/usr/bin/env bash\\necho ${version}\\n' > "$5/bin/node"
  printf '#!/usr/bin/env bash\\nexit 9\\n' > "$5/bin/npm"
  chmod +x "$5/bin/node" "$5/bin/npm"`

const CREATE = 'create --yes --quiet --prefix FOLDER --override-channels --channel conda-forge nodejs=24'
const ON_20 = ['npm ci on v20.20.0', 'npm test on v20.20.0']
const RISKS_ON_24 = 'npm run test:risks on v24.1.0 with npmrc-of-v20.20.0'

interface Machine {
  readonly node?: string
  /** Further programs, as scripts of bash. */
  readonly tools?: Readonly<Record<string, string>>
  /** The arguments with which npm fails. */
  readonly failing?: string
}

interface Run { readonly status: number | null, readonly stderr: string, readonly calls: string[], readonly timed: string[] }

function runScript ({ node = 'v20.20.0', tools = {}, failing = '' }: Machine): Run {
  const directory = mkdtempSync(join(tmpdir(), 'raftmesh-ci-'))
  onTestFinished(() => { rmSync(directory, { recursive: true }) })
  const [bin, temporary, calls] = ['bin', 'temporary files', 'calls'].map(name => join(directory, name))
  for (const folder of [bin, temporary]) mkdirSync(folder)
  for (const tool of SYSTEM_TOOLS) symlinkSync(spawnSync('sh', ['-c', `command -v ${tool}`], { encoding: 'utf8' }).stdout.trim(), join(bin, tool))
  for (const [name, script] of Object.entries({ node: `echo ${node}`, npm: NPM, chromium: '', ...tools })) {
    writeFileSync(join(bin, name), `#!/usr/bin/env bash\n${script}\n`, { mode: 0o755 })
  }
  const env = { PATH: bin, TMPDIR: temporary, CHROMIUM: join(bin, 'chromium'), CALLS: calls, FAILING: failing }
  const { status, stdout, stderr } = spawnSync(join(root, '.ci/run'), { cwd: directory, env, encoding: 'utf8' })
  expect(readdirSync(temporary), 'the script removes its Node').toEqual([])
  const timed = [...stdout.matchAll(/^ +\d+ s {2}(.*)$/mg)].map(([, title]) => title)
  return { status, stderr, calls: readFileSync(calls, 'utf8').trimEnd().split('\n'), timed }
}

describe('.ci/run', () => {
  it.each(['micromamba', 'mamba', 'conda'])("runs npm test on the machine's Node, and test:risks on Node 24 from %s", tool => {
    expect(runScript({ tools: { [tool]: installing('v24.1.0') } })).toEqual({
      status: 0,
      stderr: '',
      calls: [...ON_20, `${tool} ${CREATE}`, RISKS_ON_24],
      timed: ['npm ci (Node v20.20.0)', 'npm test (Node v20.20.0)', 'get Node 24', 'npm run test:risks (Node v24.1.0)', 'in all']
    })
  })

  it('installs no Node on a machine with Node 24', () => {
    expect(runScript({ node: 'v24.2.0', tools: { micromamba: installing('v24.1.0') } }))
      .toMatchObject({ status: 0, stderr: '', calls: ['npm ci on v24.2.0', 'npm test on v24.2.0', 'npm run test:risks on v24.2.0'] })
  })

  it('tries the next tool if one fails', () => {
    expect(runScript({ tools: { micromamba: 'exit 1', conda: installing('v24.1.0') } }))
      .toMatchObject({ status: 0, stderr: 'micromamba could not install Node 24.\n', calls: [...ON_20, `conda ${CREATE}`, RISKS_ON_24] })
  })

  it.each<[string, Machine['tools']]>([
    ['there is no tool', {}],
    ['the tool fails', { micromamba: 'exit 1' }],
    ['the tool installs another version', { micromamba: installing('v22.1.0') }]
  ])("says so and uses the machine's Node if %s", (_, tools) => {
    const { status, stderr, calls } = runScript({ tools })
    expect(status).toBe(0)
    expect(stderr).toContain('Node 24 is not available, so test:risks runs on Node v20.20.0.')
    expect(calls.filter(call => call.startsWith('npm'))).toEqual([...ON_20, 'npm run test:risks on v20.20.0'])
  })

  it.each(['ci', 'test', 'run test:risks'])('ends with the status of npm %s if that fails, and still prints the times', failing => {
    const { status, calls, timed } = runScript({ tools: { micromamba: installing('v24.1.0') }, failing })
    expect(status).toBe(7)
    expect(calls.at(-1)).toContain(`npm ${failing} on`)
    expect(timed.slice(-2)).toEqual([expect.stringMatching(`^npm ${failing} .*: failed$`), 'in all'])
  })
})
