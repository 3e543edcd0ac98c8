import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { programPath } from '../../test/support/program.js'
import type { ChildProcess } from 'node:child_process'

const CLI = programPath('src/cli/main.js')
const SECRET = 'a secret of more than thirty-two characters'
const wait = { timeout: 30_000 }
const run = promisify(execFile)

let directory: string
const running: ChildProcess[] = []
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-http-')) })
afterEach(async () => {
  await Promise.all(running.splice(0).map(async child => {
    if (child.exitCode !== null || child.signalCode !== null) return
    child.kill('SIGKILL')
    await once(child, 'exit')
  }))
  await rm(directory, { recursive: true, force: true })
})

/** Starts a command, and resolves with the first match in a line of its output. */
async function start (args: readonly string[], what: RegExp, nodeOptions: readonly string[] = []): Promise<{ child: ChildProcess, found: string }> {
  const child = spawn(process.execPath, [...nodeOptions, CLI, ...args], { stdio: ['ignore', 'pipe', 'pipe'], cwd: directory, env: { ...process.env, TMPDIR: directory } })
  running.push(child)
  let errors = ''
  child.stderr.on('data', (data: Buffer) => { errors += data.toString() })
  for await (const line of createInterface({ input: child.stdout })) {
    const found = what.exec(line)
    if (found !== null) {
      child.stdout.resume()
      return { child, found: found[1] ?? '' }
    }
  }
  throw new Error(`"${args.join(' ')}" ended before ${what.source}: ${errors}`)
}

const node = ['start', '--namespace', '/raft/demo', '--data', 'data', '--listen', '/ip4/127.0.0.1/tcp/0', '--preset', 'local', '--bootstrap-mode', 'force', '--json']

describe('raftmesh start --http', () => {
  it('judges bodies just under and far over each limit with a heap of 160 MiB, and stays healthy', async () => {
    const { found: url } = await start([...node, '--http', '127.0.0.1:0'], /"url":"(http:[^"]+)"/, ['--max-old-space-size=160'])
    await expect.poll(async () => (await fetch(`${url}/ready`)).status, wait).toBe(200)
    const list = (item: string, count: number): string => `[${`${item},`.repeat(count - 1)}${item}]`
    const long = (unit: string): string => JSON.stringify(unit.repeat(Math.floor(8_000_000 / unit.length)))
    const limits = '{"is":0,"not":1,"above":0,"below":1}'
    const comparison = `{"key":"k","version":${limits},"createRevision":${limits},"modRevision":${limits},"lease":${limits}}`
    const sets = list('{"type":"set","key":"k","value":"","lease":0}', 10_000)
    const job = '"delivery":"at-most-once"'
    const cases: Array<[request: string, body: string, status: number]> = [
      ['POST /v1/txn', `{"compare":${list('{"key":"k","exists":false}', 10_000)},"then":${sets},"else":${sets}}`, 200],
      ['POST /v1/txn', `{"compare":${list(comparison, 625)}}`, 200],
      ['POST /v1/txn', `{"then":${list('{"type":"get","key":"k"}', 10_001)}}`, 413],
      ['POST /v1/txn', `{"compare":${list('{"a":0}', 10_000)},"then":${list('{}', 10_000)},"else":${list('{}', 10_000)}}`, 400],
      ['POST /v1/txn', `{"then":${list('{}', 2_700_000)}}`, 413],
      ['POST /v1/txn', `{"then":${list(list('{}', 2_000), 1_300)}}`, 413],
      ['POST /v1/txn', `{"then":${list(list('{}', 33), 10_000)}}`, 400],
      ['POST /v1/txn', `${'['.repeat(4_000_000)}${']'.repeat(4_000_000)}`, 413],
      ['POST /v1/txn', `${'['.repeat(8)}${']'.repeat(8)}`, 400],
      ['POST /v1/txn', `{${Array.from({ length: 600_000 }, (_, i) => `"${i}":0`).join()}}`, 413],
      ['POST /v1/txn', `{${long('name')}:0}`, 400],
      ['POST /v1/txn', `{"then":[{"type":"get","keyBase64":${long('AAA=')}}]}`, 400],
      ['POST /v1/txn', `{"then":[{"type":"get","keyBase64":${long('YWFh')}}]}`, 413],
      ['POST /v1/txn', `{}${' '.repeat((8 << 20) - 2)}`, 200],
      ['POST /v1/queues/q/ack', `{"token":1,"items":${list('0', 4_000_000)}}`, 413],
      ['POST /v1/queues/q/ack', `{"token":1,"items":${list('0', 997)}}`, 400],
      ['POST /v1/locks/l', `{"ttl":${long('1')}}`, 400],
      ['POST /v1/locks/l', `{"ttl":${long('1s ')}}`, 400],
      ['PUT /v1/cron/c', `{${job},"schedule":${long('1,')}}`, 413],
      ['PUT /v1/cron/c', `{${job},"schedule":{"at":${long('2')}}}`, 400],
      ['PUT /v1/cron/c', `{${job},"schedule":"* * * * *","timeZone":${long('a/')}}`, 413],
      ['PUT /v1/cron/c', `{${job},"schedule":"${'1,'.repeat(32_000)}1 * * * *"}`, 200],
      ['POST /v1/session', list('{}', 666), 400]
    ]
    for (const [request, body, status] of cases) {
      const [method, path] = request.split(' ')
      const signal = AbortSignal.timeout(wait.timeout)
      const [response, health] = await Promise.all([fetch(`${url}${path}`, { method, body, signal }), fetch(`${url}/health`, { signal })])
      const text = await response.text()
      expect([response.status, health.status], `${request} ${body.slice(0, 60)}: ${text.slice(0, 200)}`).toEqual([status, 200])
      expect(response.ok ? 0 : text.length, request).toBeLessThan(2_000)
    }
  })

  it('serves the commands of the guide as they are written there', async () => {
    const guide = await readFile(new URL('../../docs/guide/http.md', import.meta.url), 'utf8')
    const blocks = [...guide.matchAll(/^```sh\n([^]*?)^```$/mg)].map(([, block = '']) => block).filter(block => block.includes('http://127.0.0.1:8080'))
    expect(blocks.length).toBeGreaterThan(3)
    const { found: open } = await start([...node, '--http', '127.0.0.1:0'], /"url":"(http:[^"]+)"/)
    await writeFile(join(directory, 'secret'), `${SECRET}\n`)
    const { found: secured } = await start([...node.with(4, 'other'), '--http', '127.0.0.1:0', '--secret-file', 'secret'], /"url":"(http:[^"]+)"/)
    await expect.poll(async () => (await fetch(`${open}/ready`)).status, wait).toBe(200)
    await expect.poll(async () => (await fetch(`${secured}/ready`)).status, wait).toBe(200)
    for (const block of blocks) {
      const script = block.replaceAll('http://127.0.0.1:8080', block.includes('$SECRET') ? secured : open)
      const { stdout } = await run('bash', ['-e', '-o', 'pipefail', '-c', script], { env: { ...process.env, SECRET } })
      expect(stdout).not.toBe('')
    }
    expect(await (await fetch(`${open}/v1/kv/greeting`)).text()).toBe('hello again')
  })

  it('refuses an address that others can reach without a secret, and a key without a namespace', async () => {
    await expect(run(process.execPath, [CLI, ...node, '--http', '0.0.0.0:0'], { cwd: directory })).rejects.toThrow(/set a secret/)
    await run(process.execPath, [CLI, 'keygen', '--out', 'demo.key'], { cwd: directory })
    await expect(run(process.execPath, [CLI, ...node, '--http', '127.0.0.1:0', '--key-file', 'demo.key'], { cwd: directory })).rejects.toThrow(/--http-namespace/)
  })
})

describe('raftmesh dev', () => {
  it('starts three nodes with sample data, and removes everything after Ctrl-C', async () => {
    const { child, found: url } = await start(['dev', '--port', '0'], /^Dashboard: (\S+)$/)
    const status = async (): Promise<{ namespaces: Array<{ members: unknown[] }> }> => await (await fetch(`${url}/v1/status`)).json() as never
    expect((await status()).namespaces).toMatchObject([{ namespace: '/raft/dev', members: [{}, {}, {}] }])
    const names = async (path: string, field: string): Promise<string[]> => {
      const found = await (await fetch(`${url}/v1/${path}`)).json() as Record<string, Array<{ name: string }>>
      return (found[field] ?? []).map(({ name }) => name)
    }
    await expect.poll(async () => await names('cron', 'jobs'), wait).toEqual(['cleanup'])
    await expect.poll(async () => await names('queues', 'queues'), wait).toEqual(['letters'])
    await expect.poll(async () => await names('locks', 'locks'), wait).toEqual(['printer'])
    child.kill('SIGINT')
    expect(await once(child, 'exit')).toEqual([0, null])
    expect((await run('ls', [directory])).stdout).toBe('')
  })
})
