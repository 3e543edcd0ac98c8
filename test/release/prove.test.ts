import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Inputs } from './inputs.js'
import { prove } from './prove.js'
import { readTree, Results, revisionOf, watchRevision } from './results.js'
import type { Job } from './job.js'
import type { ProofOptions } from './prove.js'

let root: string
beforeEach(() => { root = mkdtempSync(join(tmpdir(), 'raftmesh-release-')) })
afterEach(() => { rmSync(root, { recursive: true }) })

/** A job that notes its start in the file `started`, and runs a script of the shell. */
const job = (name: string, script = 'true', more: Partial<Job> = {}): Job =>
  ({ part: name.split('/')[0], name, command: ['sh', '-c', `echo ${name} >> started; ${script}`], ...more })
const started = (): string[] => existsSync(join(root, 'started')) ? readFileSync(join(root, 'started'), 'utf8').trim().split('\n') : []

const resultsOn = (files: Record<string, string>): Results =>
  new Results(join(root, 'results'), new Inputs(new Map(Object.entries(files).map(([file, text]) => [file, Buffer.from(text)]))))

async function run (jobs: Job[], options: Partial<ProofOptions> = {}): Promise<{ hasPassed: boolean, output: string }> {
  const lines: string[] = []
  const hasPassed = await prove(jobs, {
    root,
    results: resultsOn({}),
    limits: { jobs: 1, hasRoom: async () => true },
    allowsSkipped: false,
    objection: () => undefined,
    print: line => lines.push(line),
    signal: new AbortController().signal,
    ...options
  })
  return { hasPassed, output: lines.join('\n') }
}

describe.skipIf(process.platform === 'win32')('the proof of a release', () => {
  it('runs all parts after a failure, and its table has the line that repeats it', async () => {
    const { hasPassed, output } = await run([
      job('long/a', 'echo "Again: npx vitest run --project long a"; exit 1', { env: { HOURS: '2' } }),
      job('long/b'),
      { part: 'lint', name: 'lint', command: ['no-such-program', '--all'] },
      job('shop')
    ])
    expect(hasPassed).toBe(false)
    expect(output).toMatch(/^long +1 of 2 failed +\d+ s +\d+ s +HOURS=2 npx vitest run --project long a$/m)
    expect(output).toMatch(/^lint +failed .* no-such-program --all$/m)
    expect(output).toMatch(/^shop +passed /m)
  })

  it('fails for a skipped check unless that is allowed, and passes once the tool is there', async () => {
    const jobs = [job('long', 'test -e tool || echo "SKIPPED: on Bun (needs bun)"')]
    expect(await run(jobs)).toEqual({ hasPassed: false, output: expect.stringContaining('Skipped in long: on Bun (needs bun)') })
    expect(await run(jobs, { allowsSkipped: true })).toEqual({ hasPassed: true, output: expect.stringMatching(/^long +with skipped checks/m) })
    writeFileSync(join(root, 'tool'), '')
    expect((await run(jobs)).hasPassed).toBe(true)
  })

  it('passes with a skip that a machine may cause, unless the job also fails or skips another check', async () => {
    const skips = 'echo "SKIPPED: network namespaces > can delay both directions"'
    const passed = { hasPassed: true, output: expect.stringContaining('(allowed for a kernel without netem)') }
    expect([await run([job('a', skips)]), await run([job('a', skips)]), started()]).toEqual([passed, passed, ['a']])
    expect((await run([job('b', `${skips}; echo "SKIPPED: network namespaces > can limit the bandwidth"`)])).hasPassed).toBe(false)
    expect((await run([job('c', `${skips}; exit 1`)])).hasPassed).toBe(false)
  })

  it('repeats only the jobs that a change concerns, and remembers a failure if its mend is undone', async () => {
    const jobs = [job('a', 'true', { entries: ['test/a.ts'] }), job('b', 'test -e go', { entries: ['test/b.ts'] })]
    const passesWith = async (changes: Record<string, string>): Promise<boolean> =>
      (await run(jobs, { results: resultsOn({ 'test/a.ts': '', 'test/b.ts': '', ...changes }) })).hasPassed
    expect(await passesWith({})).toBe(false)
    writeFileSync(join(root, 'go'), '')
    expect(await passesWith({ 'README.md': 'new' })).toBe(false)
    expect(await passesWith({ 'test/b.ts': 'mended' })).toBe(true)
    expect(await passesWith({})).toBe(false)
    expect(started()).toEqual(['a', 'b', 'b'])
    expect(await passesWith({ 'src/index.ts': 'new' })).toBe(true)
    expect(started().slice(3)).toEqual(['a', 'b'])
  })

  it('ends its processes when it is interrupted, and resumes without a second try of a failure', async () => {
    const jobs = [job('a'), job('b', 'test -e go'), job('c', 'test -e go && exit; sleep 600 & echo $! > pid.part; mv pid.part pid; wait'), job('d')]
    const interrupted = new AbortController()
    const first = run(jobs, { signal: interrupted.signal })
    const pid = await vi.waitFor(() => Number(readFileSync(join(root, 'pid'), 'utf8')), { timeout: 60_000 })
    interrupted.abort()
    expect(await first).toEqual({ hasPassed: false, output: expect.stringMatching(/^c +not run[^]*^d +not run/m) })
    // A process that has ended may stay a zombie in a container without an init.
    const stateOf = (): string => execFileSync('sh', ['-c', `ps -o stat= -p ${pid} || true`], { encoding: 'utf8' }).trim()
    await expect.poll(stateOf, { timeout: 60_000 }).toMatch(/^(Z.*)?$/)

    writeFileSync(join(root, 'go'), '')
    expect(await run(jobs)).toEqual({ hasPassed: false, output: expect.stringMatching(/^a +passed[^]*^b +failed[^]*^c +passed[^]*^d +passed/m) })
    expect(started()).toEqual(['a', 'b', 'c', 'c', 'd'])
  })

  it('keeps a failure that a job has printed before the interruption, and none that the interruption causes', async () => {
    const fails = 'echo "npm run test:sim -- --seed 7"'
    const jobs = [job('a', `${fails}; touch a; sleep 600`), job('b', `trap '${fails}; exit 1' TERM; touch b; sleep 600 & wait`)]
    const interrupted = new AbortController()
    const running = run(jobs, { signal: interrupted.signal, limits: { jobs: 2, hasRoom: async () => true } })
    await vi.waitUntil(() => ['a', 'b'].every(file => existsSync(join(root, file))), { timeout: 60_000 })
    interrupted.abort()
    expect((await running).output).toMatch(/^a +failed .*--seed 7\nb +not run/m)
  })

  it('runs jobs side by side while there is room, but nothing beside one that must be alone', async () => {
    const meet = (own: string, other: string): Job => job(own, `touch ${own}; until test -e ${other}; do sleep 0.02; done; touch ${own}.ended`)
    const jobs = [meet('a', 'b'), meet('b', 'a'), job('c', 'test -e a.ended -a -e b.ended && touch c.ended', { isAlone: true }), job('d', 'test -e c.ended')]
    expect((await run(jobs, { limits: { jobs: 4, hasRoom: async () => true } })).hasPassed).toBe(true)
  })

  it('runs one job at a time on a machine without room', async () => {
    const hasRoom = async (): Promise<boolean> => await new Promise(resolve => setTimeout(resolve, 5, false))
    const jobs = ['a', 'b', 'c'].map(name => job(name, 'mkdir lock && sleep 0.05 && rmdir lock'))
    expect((await run(jobs, { limits: { jobs: 4, hasRoom } })).hasPassed).toBe(true)
  })

  it('counts no result after the files have changed', async () => {
    const { hasPassed, output } = await run([job('a'), job('b')], { objection: () => 'the files have changed' })
    expect([hasPassed, started()]).toEqual([false, ['a']])
    expect(output).toMatch(/the files have changed[^]*^a +not run/m)
  })

  it.runIf(spawnSync('git', ['--version']).status === 0)('takes changed and new files for another revision', () => {
    const git = (...args: string[]): void => { execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], { cwd: root, stdio: 'ignore' }) }
    const after = (file: string, text: string): string => {
      writeFileSync(join(root, file), text)
      return revisionOf(root)
    }
    writeFileSync(join(root, '.gitignore'), 'ignored')
    writeFileSync(join(root, 'a'), 'first')
    for (const args of [['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'First']]) git(...args)
    const clean = revisionOf(root)
    expect([after('ignored', ''), after('nohup.out', '')]).toEqual([clean, clean])
    const hasChanged = watchRevision(root)
    expect(hasChanged()).toBe(false)
    utimesSync(join(root, 'a'), 1, 1)
    expect([revisionOf(root), hasChanged()]).toEqual([clean, true])
    mkdirSync(join(root, 'src'))
    expect(new Set([clean, after('a', 'second'), after('src/b', 'first'), after('src/b', 'second')]).size).toBe(4)
    rmSync(join(root, 'a'))
    expect([...readTree(root)].map(String)).toEqual(['.gitignore,ignored', 'src/b,second'])
  })
})
