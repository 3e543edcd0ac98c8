import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'

const root = fileURLToPath(new URL('../../..', import.meta.url))

it("starts a node whose directory has parents that Node's permission model hides", async () => {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-permission-'))
  onTestFinished(async () => { await rm(directory, { recursive: true }) })
  const code = `
    const { createNode } = await import('${pathToFileURL(join(root, 'dist/src/index.js')).href}')
    const node = await createNode({ dataDir: ${JSON.stringify(join(directory, 'data'))} })
    await (await node.join('/raft/shop', { bootstrap: { mode: 'force' } })).set('a', '1')
    await node.stop()
    console.log('stopped')`
  const model = process.allowedNodeEnvironmentFlags.has('--permission') ? '--permission' : '--experimental-permission'
  const network = process.allowedNodeEnvironmentFlags.has('--allow-net') ? ['--allow-net'] : []
  // The loader of LevelDB looks for Alpine Linux.
  const flags = [model, ...network, '--allow-addons', '--allow-fs-read=/etc/alpine-release', `--allow-fs-read=${root}*`, ...['read', 'write'].map(what => `--allow-fs-${what}=${directory}*`)]
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--input-type=module', '--eval', code])
  expect(stdout).toBe('stopped\n')
})
