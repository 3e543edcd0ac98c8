/** The bundle that `npm run build` makes of the command line and the child of `spawnNode`. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { isBuiltin } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { spawnNode, UnavailableError } from '../../src/spawn/index.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const read = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8')
const matches = (text: string, pattern: RegExp): string[] => [...new Set([...text.matchAll(pattern)].map(([, found = '']) => found))]

const child = read('dist/src/spawn/member-process.js')
const chunks = readdirSync(join(root, 'dist/src/programs')).filter(name => name.endsWith('.js')).map(name => read('dist/src/programs', name))
const code = [child, read('dist/src/cli/main.js'), ...chunks].join('\n')

it('has a child that loads no package but the native one, and never the command line', () => {
  const files = new Set([join('dist/src/spawn/member-process.js')])
  const packages: string[] = []
  for (const file of files) {
    for (const name of matches(read(file), /(?:^import (?:.* from )?|^export .* from |\bimport\(|\b__require(?:\(\))?\()"([^"]+)"/gm)) {
      if (name.startsWith('.')) files.add(join(dirname(file), name))
      else if (!isBuiltin(name)) packages.push(name)
    }
  }
  expect(packages).toEqual(['classic-level'])
  expect([...files].join()).toContain('chunk-gateway')
  expect([...files].filter(file => !file.includes('chunk-'))).toEqual([join('dist/src/spawn/member-process.js')])
})

it('runs the polyfill in the child before it loads any dependency', () => {
  const first = matches(child, /^import (?:.* from )?"(\.[^"]+)"/gm).map(path => read('dist/src/spawn', path))
  expect(first.join('\n')).toContain('// src/base/polyfill.ts')
  expect([child, ...first].join('\n')).not.toContain('node_modules/')
})

it('keeps the names of error classes that the bundler has renamed', () => {
  const renamed = [...code.matchAll(/^var (\w+Error)\$\d+ = class .*\n(.*\n.*)/gm)]
  expect(renamed).not.toEqual([])
  for (const [, name, body] of renamed) expect(body).toMatch(new RegExp(`(__name\\(this, |static name = )"${name}"`))
})

it('recognises an error of libp2p in the child', async () => {
  await using node = await spawnNode({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const listen = node.addresses().map(address => address.toString().replace(/\/p2p\/.*/, ''))
  const error = await spawnNode({ listen }).catch((error: unknown) => error)
  expect(error).toBeInstanceOf(UnavailableError)
  expect(error).toMatchObject({ name: 'UnavailableError', message: expect.stringContaining('another program uses this port') })
})

it('connects two children, which carry a value that takes many frames', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-bundle-'))
  onTestFinished(async () => { await rm(dataDir, { recursive: true }) })
  await using server = await spawnNode({ dataDir })
  await using caller = await spawnNode({ bootstrap: server.addresses().map(String) })
  const cluster = await server.join('/raft/bundle', { bootstrap: { mode: 'force' } })
  await using client = caller.client('/raft/bundle')
  const value = 'x'.repeat(500_000)
  await cluster.set('large', value)
  expect(await client.getText('large')).toBe(value)
})

it('has the name, version and licence text of every package that it contains', () => {
  const sections = read('dist/src/programs/LICENSES.txt').split(/^-{80}$/m)
  // The bundler heads each module with its path.
  const folders = matches(code, /^\/\/ (\S*node_modules\/(?:@[^/]+\/)?[^/]+)\//gm)
  const names = folders.map(folder => {
    const { name, version, license } = JSON.parse(read(folder, 'package.json')) as { name: string, version: string, license: string }
    const file = ['LICENSE', 'license', 'LICENSE.md'].find(file => existsSync(join(root, folder, file)))
    const section = sections.find(text => text.includes(`\n${name} ${version} (${license})`))
    expect(section, name).toContain(file === undefined ? 'Published without a licence file' : read(folder, file).trim())
    return name
  })
  // Only the command line contains cross-spawn.
  expect(names).toEqual(expect.arrayContaining(['libp2p', 'zod', 'cross-spawn']))
  expect(sections.at(-1)).toContain(read('LICENSE-APACHE'))
})
