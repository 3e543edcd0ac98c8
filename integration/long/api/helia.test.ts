import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../api/linked-project.js'
import { killPrograms, start } from '../../api/readme-programs.js'
import { packedWorkingTree } from '../../support/projects.js'
import { RoutedNetwork } from '../../support/routed-network.js'
import type { Host } from '../../support/routed-network.js'

/** Helia takes 300 MB, so it is no dev dependency. Noise and yamux are the packages that Helia uses, and not those of raftmesh. */
const PACKAGES = ['helia@7.1.15', '@helia/libp2p@2.1.4', '@helia/bitswap@4.0.19', '@libp2p/noise@17.0.3', '@libp2p/yamux@8.0.3']
/** These are installed in the versions that raftmesh accepts. */
const SHARED = ['libp2p', '@libp2p/interface', '@libp2p/identify', '@libp2p/kad-dht', '@libp2p/ping', '@libp2p/tcp', '@multiformats/multiaddr', 'multiformats']

/** Runs before the guide's program stops: fetches the blocks of all three nodes, and then waits for a signal. */
const EXCHANGE = `
  const stopped = new Promise(resolve => process.once('SIGTERM', resolve))
  for (let keys = []; keys.length < 3; await new Promise(resolve => setTimeout(resolve, 100))) keys = await cluster.keys({ prefix: 'pages/' })
  const pages = []
  for (const key of await cluster.keys({ prefix: 'pages/' })) {
    const wanted = CID.parse(await cluster.getText(key))
    const isLocal = await helia.blockstore.has(wanted)
    for await (const bytes of helia.blockstore.get(wanted)) pages.push({ text: new TextDecoder().decode(bytes), isLocal })
  }
  console.log('pages:', JSON.stringify(pages))
  await stopped
`

const run = promisify(execFile)
const missing = await RoutedNetwork.whyMissing()

// A node with Helia's defaults would dial public hosts. In network namespaces, it has no route to them, whatever a new version does.
describe.skipIf(missing !== undefined)(`the guide's program with Helia${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  let app: string
  let snippet: string

  beforeAll(async () => {
    const page = await readFile(join(root, 'docs/guide/libp2p.md'), 'utf8')
    snippet = /^## Inside a Helia node$[^]*?^```ts\n([^]*?)^```$/m.exec(page)?.[1] ?? ''
    const { dependencies } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { dependencies: Record<string, string> }
    app = await mkdtemp(join(tmpdir(), 'raftmesh-helia-'))
    const overrides = /`("overrides": .*?)`/.exec(page)?.[1] ?? ''
    await writeFile(join(app, 'package.json'), `{ ${overrides} }`)
    // With a link, raftmesh would keep the versions of its lock file, whose classes TypeScript tells apart from the newer ones of the app.
    const packages = [await packedWorkingTree(), ...PACKAGES, ...SHARED.map(name => `${name}@${dependencies[name]}`)]
    await run('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline', ...packages], { cwd: app })
  }, 15 * 60_000)
  afterEach(killPrograms)
  afterAll(async () => { await rm(app, { recursive: true, force: true }) })

  it('compiles', async () => {
    await writeFile(join(app, 'guide.mts'), snippet)
    const flags = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'esnext', '--typeRoots', join(root, 'node_modules/@types')]
    const { stdout } = await run(join(root, 'node_modules/.bin/tsc'), [...flags, '--types', 'node', 'guide.mts'], { cwd: app })
      .catch((error: Error & { stdout: string }) => ({ stdout: `${error.message}${error.stdout}` }))
    expect(stdout).toBe('')
  })

  it('forms a group of three nodes that exchange blocks, and keeps their identities after a restart', async () => {
    await using network = await RoutedNetwork.open()
    const machine = await network.server('machine')
    const before = await runThree(machine)
    expect(await runThree(machine)).toEqual(before)
  }, 5 * 60_000)

  /** Runs three nodes until each has the blocks of all, and returns their peer ids. */
  async function runThree (machine: Host): Promise<string[]> {
    const first = await launch(machine, 'a', [])
    const nodes = [first, ...await Promise.all(['b', 'c'].map(async name => await launch(machine, name, [first.address])))]
    const peers = nodes.map(({ address }) => address.split('/p2p/')[1])
    for (const [i, { until }] of nodes.entries()) {
      const [, pages] = await until(/^pages: (.*)$/m)
      expect(JSON.parse(pages)).toEqual(peers.toSorted().map(peer => ({ text: `a page of ${peer}`, isLocal: peer === peers[i] })))
    }
    for (const { child } of nodes) child.kill('SIGTERM')
    for (const { exit } of nodes) expect(await exit).toEqual([0, null])
    return peers
  }

  async function launch ({ execPath }: Host, name: string, bootstrap: string[]): Promise<ReturnType<typeof start> & { address: string }> {
    const directory = join(app, name)
    await mkdir(directory, { recursive: true })
    await writeFile(join(directory, 'site.mjs'), snippet
      .replace(/^const bootstrap = .*$/m, `const bootstrap = ${JSON.stringify(bootstrap)}`)
      .replace('/ip4/0.0.0.0/tcp/4001', '/ip4/127.0.0.1/tcp/0')
      .replace('process.env.KEY', JSON.stringify(Buffer.alloc(32, 'key').toString('base64')))
      .replace('await helia.start()', "$&\nconsole.log('address:', helia.libp2p.getMultiaddrs()[0].toString())")
      .replace('// At the end', `${EXCHANGE}$&`))
    const program = start(directory, 'node site.mjs', execPath)
    const [, address] = await program.until(/^address: (\S+)$/m)
    return { ...program, address }
  }
})
