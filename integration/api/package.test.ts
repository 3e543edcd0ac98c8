import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { build } from 'rolldown'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

const root = fileURLToPath(new URL('../..', import.meta.url))

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-package-'))
  await mkdir(join(directory, 'node_modules/@types'), { recursive: true })
  await symlink(root, join(directory, 'node_modules/raftmesh'))
  await symlink(join(root, 'node_modules/@types/node'), join(directory, 'node_modules/@types/node'))
})
afterEach(async () => { await rm(directory, { recursive: true, force: true }) })

async function write (files: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text)
}

/** Runs Node, and resolves with its output. */
async function node (...args: string[]): Promise<string> {
  const failed = (error: { stdout: string, stderr: string }): never => { throw new Error(`${error.stdout}${error.stderr}`) }
  return (await promisify(execFile)(process.execPath, args, { cwd: directory }).catch(failed)).stdout
}

describe('the built package', () => {
  it('can be loaded by a CommonJS program', async () => {
    await write({ 'app.cjs': "const { createNode } = require('raftmesh')\ncreateNode().then(async node => { await node.stop(); console.log('stopped') })\n" })
    expect(await node('app.cjs')).toContain('stopped')
  })

  it('lets the process end if the global BroadcastChannel has no unref, as in Deno', async () => {
    await write({
      'app.mjs': `
        const channels = []
        globalThis.BroadcastChannel = class extends EventTarget { constructor () { super(); channels.push(this) } }
        const { BroadcastChannel: NodeChannel } = await import('node:worker_threads')
        NodeChannel.prototype.unref = function () { this.isUnreferenced = true }
        const { createNode } = await import('raftmesh')
        await (await createNode()).stop()
        console.log([...new Set(channels.map(channel => channel.isUnreferenced))].join())`
    })
    expect(await node('app.mjs')).toBe('true\n')
  })

  it.each(['esm', 'cjs'] as const)('serves the dashboard and its own version from a bundle in the format %s', async format => {
    await symlink(join(root, 'node_modules/classic-level'), join(directory, 'node_modules/classic-level'))
    await write({
      'package.json': '{ "version": "9.9.9" }',
      'app.mjs': `
        import { createNode } from 'raftmesh'
        import { gateway } from 'raftmesh/gateway'
        createNode({ dataDir: './data' }).then(async node => {
          const web = gateway(node, { secret: 's'.repeat(32) })
          const get = async path => await web.fetch(new Request('http://localhost' + path))
          console.log(JSON.stringify({ page: await (await get('/')).text(), version: (await (await get('/openapi.json')).json()).info.version }))
          web.close()
          await node.stop()
        })`
    })
    const file = join(directory, format === 'esm' ? 'bundle.mjs' : 'bundle.cjs')
    await build({ input: join(directory, 'app.mjs'), platform: 'node', external: ['classic-level'], output: { file, format, codeSplitting: false } })
    const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { version: string }
    expect(JSON.parse(await node(file))).toEqual({ page: await readFile(join(root, 'src/addons/gateway/dashboard/index.html'), 'utf8'), version })
  })

  it('has type declarations that compile without skipLibCheck', async () => {
    const { compilerOptions } = JSON.parse(await readFile(join(root, 'tsconfig.json'), 'utf8')) as { compilerOptions: { target: string, lib: string[], module: string } }
    const { target, lib, module } = compilerOptions
    await write({
      'package.json': '{ "type": "module" }',
      // The declarations of libp2p use types of the DOM.
      'tsconfig.json': JSON.stringify({
        compilerOptions: { target, lib: [...lib, 'DOM'], module, types: ['node'], strict: true, exactOptionalPropertyTypes: true, skipLibCheck: false, noEmit: true }
      }),
      'app.ts': "import { createNode } from 'raftmesh'\nexport const node = await createNode({ dataDir: process.env['DATA'] })\n"
    })
    expect(await node(join(root, 'node_modules/@typescript/native/bin/tsc'), '-p', '.')).toBe('')
  })
})
