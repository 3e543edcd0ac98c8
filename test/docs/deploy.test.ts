import { readdir, readFile } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { commands, parseCommand } from '../../src/cli/args.js'
import { joinOptions } from '../../src/cli/commands/start.js'
import { resolveJoinOptions } from '../../src/api/options.js'
import { root } from './program.js'
import type { Parsed } from '../../src/cli/command.js'

const known = new Set<string>(Object.values(commands.start.options).map(option => 'env' in option ? option.env : ''))

describe('the files for deployments', () => {
  it('set only variables that exist', async () => {
    const files = (await readdir(`${root}examples/deploy`)).map(name => `examples/deploy/${name}`)
    expect(files).toHaveLength(3)
    for (const file of [...files, 'docs/operations.md']) {
      const names = [...(await readFile(root + file, 'utf8')).matchAll(/RAFTMESH_[A-Z_]+/g)].map(([name]) => name)
      expect(names.length).toBeGreaterThan(0)
      expect(names.filter(name => !known.has(name)), file).toEqual([])
    }
  })

  it('run only commands that exist', async () => {
    const texts = await Promise.all(['compose.yaml', 'kubernetes.yaml'].map(async name => await readFile(`${root}examples/deploy/${name}`, 'utf8')))
    const lists = [...texts.join('').matchAll(/\[("[^\]]*")\]/g)].map(([list]) => JSON.parse(list) as string[])
    const inShell = lists.flatMap(list => list[0] === 'sh' ? [...(list[2] ?? '').matchAll(/raftmesh ([^|&;]+)/g)].map(([, args = '']) => args.trim().split(' ')) : [])
    const direct = lists.filter(list => list.includes('raftmesh')).map(list => list.slice(list.indexOf('raftmesh') + 1))
    const found = [...direct, ...inShell].map(argv => parseCommand(argv, {}) as Parsed)
    expect(found.map(({ command }) => command).sort()).toEqual(['keygen', 'ready', 'ready'])
    for (const parsed of found) parsed.number('timeout')
  })

  it('tag the image with the version of the package', async () => {
    const { version } = JSON.parse(await readFile(`${root}package.json`, 'utf8')) as { version: string }
    for (const name of await readdir(`${root}examples/deploy`)) {
      const images = [...(await readFile(`${root}examples/deploy/${name}`, 'utf8')).matchAll(/(?:image:| -t) (\S+)/g)].map(([, image]) => image)
      expect(new Set(images), name).toEqual(new Set([`raftmesh:${version}`]))
    }
  })

  it('let Kubernetes start all pods together, and replace none by itself', async () => {
    const manifest = await readFile(`${root}examples/deploy/kubernetes.yaml`, 'utf8')
    expect(manifest).toMatch(/^ {2}podManagementPolicy: Parallel$/m)
    expect(manifest).toMatch(/^ {2}publishNotReadyAddresses: true$/m)
    expect(manifest).toMatch(/^ {2}updateStrategy: \{ type: OnDelete \}$/m)
  })

  it('keep the pods on different machines', async () => {
    expect(await readFile(`${root}examples/deploy/kubernetes.yaml`, 'utf8')).toMatch(/podAntiAffinity:\s+required\w+:\s+- topologyKey: kubernetes.io\/hostname/)
  })

  it('let only one service of Compose build the image', async () => {
    expect((await readFile(`${root}examples/deploy/compose.yaml`, 'utf8')).match(/^ +build:/gm)).toEqual(['    build:'])
  })

  it('have settings that a node accepts', async () => {
    const page = await readFile(`${root}docs/operations.md`, 'utf8')
    const lines = /^```ini\n(RAFTMESH_[^]*?)^```$/m.exec(page)?.[1]?.trim().split('\n') ?? []
    const parsed = parseCommand(['start'], Object.fromEntries(lines.map(line => line.split(/=(.*)/s).slice(0, 2)))) as Parsed
    expect(parsed.list('namespace')).toEqual(['/raft/orders'])
    expect(parsed.list('join')).toHaveLength(3)
    expect(resolveJoinOptions(joinOptions(parsed)).bootstrap).toMatchObject({ mode: 'expect', expect: 3 })
  })
})
