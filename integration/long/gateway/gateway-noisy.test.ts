// Prints the latency of a quiet tenant beside a flood. To compare with another version, set BASELINE_CLI to its dist/src/cli/main.js.
import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { CLI, directory, SECRET, useGatewayProcesses } from '../../gateway/gateway-processes.js'
import { HttpCaller } from '../../support/http-caller.js'
import type { ChildProcess } from 'node:child_process'

const POOL = '/raft/tenants'
const MEASURE_MS = 3_000

useGatewayProcesses()

interface Tenants { readonly url: string, readonly http: HttpCaller, readonly noisy: string[], readonly quiet: string, readonly node: ChildProcess }

async function end (child: ChildProcess): Promise<void> { if (child.kill('SIGKILL')) await once(child, 'exit') }

async function startTenants (cli: string, name: string, ...flags: string[]): Promise<Tenants> {
  const args = ['start', '--pool', POOL, '--replicas', '1', '--bootstrap-mode', 'force', '--data', join(directory, name), '--http', '127.0.0.1:0']
  const node = spawn(process.execPath, [cli, ...args, ...flags], { env: { ...process.env, RAFTMESH_SECRET: SECRET }, stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(async () => { await end(node) })
  let url = ''
  for await (const line of createInterface({ input: node.stdout })) if ((url = /http:\/\/[\d.:]+/.exec(line)?.[0] ?? '') !== '') break
  node.stdout.resume()
  const http = new HttpCaller(() => [url], SECRET)
  await expect.poll(async () => await http.json('/v1/pool'), { timeout: 30_000 }).toMatchObject({ nodes: [{ state: 'up' }] })
  const tokensOf = async (tenant: string, count: number): Promise<string[]> => {
    await http.json(`/v1/pool/namespaces/${tenant}`, { method: 'PUT' })
    const tokens: string[] = []
    while (tokens.length < count) tokens.push((await http.json(`/v1/tokens?ns=${POOL}/${tenant}`, { method: 'POST', body: { label: 't' } }))['token'] as string)
    return tokens
  }
  return { url, http, node, noisy: await tokensOf('noisy', 8), quiet: (await tokensOf('quiet', 1))[0] }
}

/** Writes one key after another. Returns the median time until a write is done, with its repeats, and the number of refusals. */
async function measure ({ http, quiet: token }: Tenants): Promise<{ ms: number, refused: number }> {
  const times: number[] = []
  let refused = 0
  for (const endsAt = performance.now() + MEASURE_MS; performance.now() < endsAt;) {
    const startedAt = performance.now()
    while (await http.status(`/v1/kv/k?ns=${POOL}/quiet`, { method: 'PUT', body: 'v', token }) !== 200) refused++
    times.push(performance.now() - startedAt)
  }
  return { ms: times.sort((a, b) => a - b)[times.length >> 1], refused }
}

/** Prints a line for each flood. Returns the number of the quiet tenant's requests that were refused. */
async function report (cli: string, name: string): Promise<number> {
  const tenants = await startTenants(cli, name)
  const alone = await measure(tenants)
  let refusals = 0
  for (const connections of [400, 1_200]) {
    const flood = fork(programPath('integration/long/gateway/flood-process.js'), [`${tenants.url}/v1/kv/k?ns=${POOL}/noisy`, String(connections), ...tenants.noisy])
    onTestFinished(async () => { await end(flood) })
    const written = async (): Promise<number> => ((await once(flood, 'message'))[0] as Record<number, number>)[200]
    const before = await written()
    const startedAt = performance.now()
    const { ms, refused } = await measure(tenants)
    flood.send('report')
    const rate = 1_000 * (await written() - before) / (performance.now() - startedAt)
    await end(flood)
    refusals += refused
    process.stdout.write(`${name}, ${connections} connections: ${ms.toFixed(1)} ms, ${(ms / alone.ms).toFixed(1)} times ${alone.ms.toFixed(1)} ms alone, ` +
      `${refused} refused. The flood wrote ${Math.round(rate)} keys per second\n`)
  }
  await end(tenants.node)
  return refusals
}

it('a flood with many tokens does not shut out another tenant', async () => {
  const baseline = process.env['BASELINE_CLI']
  if (baseline !== undefined) await report(baseline, 'baseline')
  expect(await report(CLI, 'present')).toBe(0)
}, 240_000)

it('the flags limit all tokens of a namespace together, and neither another namespace nor the secret', async () => {
  const flags = ['--http-namespace-streams', '2', '--http-namespace-bytes', '1000', '--http-namespace-requests', '1', '--http-namespace-rate', '30']
  const { http, noisy, quiet } = await startTenants(CLI, 'limited', ...flags)
  const [NOISY, QUIET] = [`ns=${POOL}/noisy`, `ns=${POOL}/quiet`]
  const streams = [await http.events(`/v1/watch?${NOISY}`, { token: noisy[0] }), await http.events(`/v1/watch?${NOISY}`, { token: noisy[1] })]
  expect(await http.status(`/v1/watch?${NOISY}`, { token: noisy[2] })).toBe(503)
  streams.push(await http.events(`/v1/watch?${QUIET}`, { token: quiet }), await http.events(`/v1/watch?${NOISY}`))
  await Promise.all(streams.map(async stream => { await stream.close() }))

  const put = async (token: string, bytes = 1): Promise<number> => await http.status(`/v1/kv/k?${NOISY}`, { method: 'PUT', body: 'v'.repeat(bytes), token })
  expect([await put(noisy[0], 2_000), await put(SECRET, 2_000)]).toEqual([503, 200])

  const { lease } = await http.json(`/v1/locks/l?${NOISY}`, { method: 'POST', body: { ttl: 60_000 } })
  const waiting = http.status(`/v1/locks/l?${NOISY}`, { method: 'POST', body: { wait: 50_000 }, token: noisy[0] })
  await expect.poll(async () => ((await http.json(`/v1/locks/l?${NOISY}`))['waiting']), { timeout: 30_000 }).toBe(1)
  expect(await put(noisy[1])).toBe(503)
  await http.status(`/v1/leases/${String(lease)}?${NOISY}`, { method: 'DELETE' })
  expect(await waiting).toBe(200)

  await expect.poll(async () => await Promise.all(Array.from({ length: 64 }, async (_, i) => await put(noisy[i % noisy.length]))), { timeout: 30_000 }).toContain(429)
  expect(await http.status(`/v1/kv?${QUIET}`, { token: quiet })).toBe(200)
}, 120_000)
