import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { programPath } from '../../../test/support/program.js'
import { diskFaultsMissing, leaveRoom } from '../../faults/disk.js'

const wait = { timeout: 60_000, interval: 100 }

/** Starts a program in a directory of its own, and fills its disk when it has printed `ready`. */
async function startAndFill (program: string, args: readonly string[], ready: string, settings = {}): Promise<() => object> {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-failed-program-'))
  const child = spawn(process.execPath, [programPath(program), ...args], { cwd: dataDir, env: { ...process.env, TMPDIR: dataDir, ...settings } })
  onTestFinished(async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
    await rm(dataDir, { recursive: true, force: true })
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => { output += data.toString() })
  await expect.poll(() => output, wait).toContain(ready)
  await leaveRoom({ pid: child.pid as number, dataDir }, 0)
  return () => ({ exitCode: child.exitCode, output })
}

describe.skipIf(await diskFaultsMissing() !== undefined)('a full disk', () => {
  const failed = { exitCode: 1, output: expect.stringContaining('Writing to the data directory') as string }

  it('ends raftmesh dev with 1', async () => {
    await expect.poll(await startAndFill('src/cli/main.js', ['dev', '--port', '0'], 'Ctrl-C'), wait).toEqual(failed)
  })

  it.each([['cluster', 'throws'], ['cluster', 'rejects'], ['node', 'throws']])('ends a program whose %s has a listener of failed that %s', async (...args) => {
    await expect.poll(await startAndFill('integration/long/api/throwing-listener-process.js', args, 'ready'), wait)
      .toEqual({ exitCode: 1, output: expect.stringContaining('Error: Restart me: ') as string })
  })

  it('ends an example server with 1', async () => {
    const port = await findFreePorts()
    const settings = { HTTP_ADDR: `127.0.0.1:${port}`, RAFT_BIND_ADDR: '127.0.0.1:0', RAFT_BOOTSTRAP: 'true' }
    const result = await startAndFill('examples/config-store/server.js', [], 'ready', settings)
    const change = { type: 'CREATE_CONFIG', key: 'shop:limits', schemaId: 'v1', content: { text: 'x'.repeat(100_000) }, updatedByUserId: 'ann' }
    const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(change) }
    // The server may end before it responds.
    expect(await fetch(`http://127.0.0.1:${port}/configs`, request).then(({ ok }) => ok, () => false)).toBe(false)
    await expect.poll(result, wait).toEqual(failed)
  })
})
