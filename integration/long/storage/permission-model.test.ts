import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { testMesh } from '../../../src/testing/index.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/** Runs a program under Node's permission model, which hides the parents of `directory`. Resolves with its output. */
async function runRestricted (program: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-permission-'))
  onTestFinished(async () => { await rm(directory, { recursive: true }) })
  const code = `
    const { createNode } = await import('${pathToFileURL(join(root, 'dist/src/index.js')).href}')
    const dataDir = ${JSON.stringify(join(directory, 'data'))}
    ${program}`
  // The loader of LevelDB looks for Alpine Linux.
  const reads = ['/etc/alpine-release', `${root}*`, `${directory}*`].map(path => `--allow-fs-read=${path}`)
  const flags = ['--permission', '--allow-net', '--allow-addons', ...reads, `--allow-fs-write=${directory}*`]
  return (await promisify(execFile)(process.execPath, [...flags, '--input-type=module', '--eval', code])).stdout
}

it("writes with a client under Node's permission model", async () => {
  await using mesh = await testMesh({ nodes: 1 })
  const { node, cluster } = mesh.at(0)
  await runRestricted(`
    const node = await createNode({ bootstrap: ${JSON.stringify(node.addresses().map(String))} })
    await node.client('${cluster.namespace}').set('a', '1')
    await node.stop()`)
  expect(await cluster.getText('a')).toBe('1')
})

it('refuses a data directory there, because the model forbids fsync', async () => {
  expect(await runRestricted('await createNode({ dataDir }).catch(error => { console.log(error.message) })')).toContain('fsync')
})
