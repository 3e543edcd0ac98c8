import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { CLI, directory, node, run, SECRET, start, useGatewayProcesses, wait } from '../../gateway/gateway-processes.js'

useGatewayProcesses()

describe('raftmesh start --http', () => {
  it('serves the commands of the guide as they are written there', async () => {
    const guide = await readFile(new URL('../../../docs/guide/http.md', import.meta.url), 'utf8')
    const blocks = [...guide.matchAll(/^```sh\n([^]*?)^```$/mg)].map(([, block = '']) => block).filter(block => block.includes('http://127.0.0.1:8080'))
    expect(blocks.length).toBeGreaterThan(3)
    const { found: open } = await start([...node, '--http', '127.0.0.1:0', '--no-secret'], /"url":"(http:[^"]+)"/)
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
    await expect.poll(async () => await names('queues', 'queues'), wait).toEqual(['letters', 'reports'])
    await expect.poll(async () => await names('locks', 'locks'), wait).toEqual(['printer'])
    child.kill('SIGINT')
    expect(await once(child, 'exit')).toEqual([0, null])
    expect((await run('ls', [directory])).stdout).toBe('')
  })
})
