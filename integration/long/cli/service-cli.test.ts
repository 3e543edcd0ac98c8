import { once } from 'node:events'
import { chown, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { CliNode, launchCli, runCli } from '../../support/cli-process.js'
import { DeadPorts } from '../../support/dead-ports.js'
import type { Readable } from 'node:stream'
import type { CliEvent, CliResult } from '../../support/cli-process.js'

const NS = '/raft/demo'

let directory: string
const started: CliNode[] = []
beforeAll(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-cli-')) })
afterAll(async () => {
  await Promise.all(started.map(async node => { await node.kill() }))
  await rm(directory, { recursive: true, force: true })
})

async function run (...args: string[]): Promise<CliResult> { return await runCli(args) }

function startIn (dataDir: string, args: readonly string[]): CliNode {
  const node = new CliNode(dataDir, ['--listen', '/ip4/127.0.0.1/tcp/0', '--preset', 'local', ...args])
  started.push(node)
  return node
}

const startNode = (name: string, ...args: string[]): CliNode => startIn(join(directory, name), ['--namespace', NS, ...args])
const settled = ({ event, leader }: CliEvent): boolean => event === 'leader' && leader !== null

describe('raftmesh', () => {
  /** One node for most tests. The path of its directory is longer than that of a socket may be. */
  let node: CliNode
  let at: string[]
  let address: string
  beforeAll(async () => {
    node = startNode('long'.repeat(30), '--bootstrap-mode', 'force')
    at = ['--data', node.dataDir]
    await node.until(settled)
    address = (await node.addresses())[0] as string
  })

  it('finds a node by its data directory', async () => {
    expect(await run('set', NS, 'colour', 'green', ...at)).toMatchObject({ code: 0, out: expect.stringMatching(/^set colour at revision \d+$/) as string })
    expect(await run('get', NS, 'colour', ...at)).toEqual({ code: 0, out: 'green', err: '' })
    expect((await run('keys', NS, '--prefix', 'col', ...at)).out).toBe('colour')
    expect(JSON.parse((await run('status', NS, '--json', ...at)).out)).toMatchObject({ namespace: NS, state: 'leader' })
    expect(JSON.parse((await run('del', NS, 'colour', '--json', ...at)).out)).toMatchObject({ key: 'colour', deleted: 1 })
    expect(await run('del', NS, 'colour', ...at)).toEqual({ code: 0, out: 'colour was not there', err: '' })
    expect(await run('get', NS, 'colour', ...at)).toEqual({ code: 1, out: '', err: 'colour has no value' })
    const refused = await run('get', NS, 'k', '--consistency', 'foo', '--json', ...at)
    expect(refused.code).toBe(2)
    expect(JSON.parse(refused.err)).toMatchObject({ error: { name: 'InvalidArgumentError', outcome: 'refused' } })
  })

  it('names the namespaces that exist when one is misspelt, and a port or data directory that is in use', async () => {
    const plain = address.slice(0, address.indexOf('/p2p/'))
    expect(await run('get', '/raft/dmeo', 'k', ...at)).toEqual({ code: 1, out: '', err: `raftmesh: The node on ${node.dataDir} does not host /raft/dmeo. It hosts ${NS}` })
    expect(await run('get', '/raft/dmeo', 'k', '--peer', plain)).toMatchObject({ code: 1, err: expect.stringMatching(`does not host /raft/dmeo. It hosts ${NS}, and perhaps`) as string })
    expect(await run('set', NS, 'k', 'v', '--peer', plain)).toMatchObject({ code: 0 })
    const { code, err } = await run('start', '-n', NS, '--data', join(directory, 'two'), '--listen', plain)
    expect({ code, err }).toEqual({ code: 1, err: `raftmesh: Cannot listen on ${plain}: another program uses this port. Choose another address or port` })
    expect(await run('start', '-n', NS, ...at, '--listen', '/ip4/127.0.0.1/tcp/0')).toMatchObject({ code: 1, err: expect.stringContaining('is using the data directory') as string })
  })

  it('changes the members with the rights of a node whose directory it can read, and lets a node leave', async () => {
    // A learner needs no time to prove itself.
    const second = startNode('b', '--learner', '--join', address, '--leave')
    const beside = ['--data', second.dataDir]
    // Waits until the node has started.
    const { code, out } = await run('ready', NS, ...beside)
    const { peer } = await second.until(({ event }) => event === 'node') as CliEvent & { peer: string }
    expect({ code, out }).toEqual({ code: 0, out: `${NS} is ready on ${peer}` })

    expect(await run('member', 'remove', NS, peer, '--peer', address)).toMatchObject({ code: 1, err: expect.stringContaining('pass its operator token with --token-file') as string })
    expect(await run('member', 'remove', NS, peer, ...at)).toMatchObject({ code: 0 })
    await second.until(({ event, state }) => event === 'state' && state === 'removed')
    const { out: members } = await run('member', 'ls', NS, ...at)
    expect(members).toMatch(/voter +leader/)
    expect(members).not.toContain(peer)
    expect(await run('member', 'add', NS, peer, '--learner', ...at)).toMatchObject({ code: 0, out: `${peer} is a member` })

    // It was started with --leave.
    expect((await run('ready', NS, ...beside)).code).toBe(0)
    second.signal('SIGTERM')
    expect(await second.exit).toBe(0)
    expect(JSON.parse((await run('members', NS, '--json', ...at)).out)).toMatchObject({ members: [{ voter: true }] })
    expect(await run('leave', NS, ...at)).toMatchObject({ code: 1, err: expect.stringContaining('the only voter') as string })
  })

  it('works on a queue through a restart of its node, and ends a wait for a result in time while the node is away', async () => {
    const first = startNode('worked', '--bootstrap-mode', 'force')
    await first.until(settled)
    expect((await first.run('queue', 'result', NS, 'q', '--item', '1')).err).toContain('run "raftmesh queue keep"')
    await first.run('queue', 'keep', NS, 'q', '--count', '5')
    await first.run('queue', 'push', NS, 'q', 'later', '--delay', '1h')
    const worker = launchCli(['queue', 'work', NS, 'q', '--data', first.dataDir, '--result', '--', 'cat'])
    onTestFinished(() => { worker.kill('SIGKILL') })
    const waiting = first.run('queue', 'result', NS, 'q', '--item', '1', '--timeout', '10s')
    await first.run('queue', 'push', NS, 'q', 'before')
    expect(await first.run('queue', 'result', NS, 'q', '--item', '2')).toMatchObject({ code: 0, out: 'before' })
    first.signal('SIGTERM')
    await first.exit
    expect(await waiting).toMatchObject({ code: 75 })
    expect(worker.exitCode).toBeNull()

    const again = startNode('worked')
    await again.until(settled)
    await again.run('queue', 'push', NS, 'q', 'after')
    expect(await again.run('queue', 'result', NS, 'q', '--item', '3')).toMatchObject({ code: 0, out: 'after' })
    expect((await again.run('queue', 'get', NS, 'q', '--item', '3')).out).toContain('12D3KooW')
  })

  it('says that an item may be handled again if its node is gone before the acknowledgement', async () => {
    const gone = startNode('gone', '--bootstrap-mode', 'force')
    await gone.until(settled)
    await gone.run('queue', 'push', NS, 'q', 'x')
    const released = join(directory, 'released')
    const script = 'echo started; until [ -e "$0" ]; do sleep 0.05; done'
    const worker = launchCli(['queue', 'work', NS, 'q', '--data', gone.dataDir, '--visibility', '6s', '--', 'sh', '-c', script, released])
    onTestFinished(() => { worker.kill('SIGKILL') })
    const errors = text(worker.stderr as Readable)
    await once(worker.stdout as Readable, 'data')
    await gone.kill()
    worker.kill('SIGTERM')
    await writeFile(released, '')
    expect(await errors).toMatch(/RAFTMESH_ACK_FAILED.*item 1 of queue q was handled, but/)
  })

  it('continues with its data after the node was killed, and ends it cleanly after SIGTERM', async () => {
    await node.kill()
    expect(await run('get', NS, 'k', ...at)).toMatchObject({ code: 1, err: expect.stringContaining('No node runs on') as string })
    const again = startIn(node.dataDir, ['--namespace', NS])
    expect(await again.until(({ event, phase }) => event === 'formation' && phase === 'restored')).toMatchObject({ detail: expect.stringContaining('continues in cluster') as string })
    expect(await run('get', NS, 'k', ...at)).toEqual({ code: 0, out: 'v', err: '' })
    again.signal('SIGTERM')
    expect(await again.exit).toBe(0)
    expect(again.told.map(({ event }) => event).slice(-1)).toEqual(['stopped'])
    expect(await readdir(node.dataDir)).not.toContain('control.sock')
  })

  it('forms a group of nodes that know one address, and hands leadership over after Ctrl-C', async () => {
    const first = startNode('a', '--expect', '3')
    const join = (await first.addresses()).flatMap(address => ['--join', address])
    const nodes = [first, startNode('c', '--expect', '3', ...join), startNode('d', '--expect', '3', ...join)]
    const [{ leader }] = await Promise.all(nodes.map(async node => await node.until(settled))) as [CliEvent]
    const peers = await Promise.all(nodes.map(async node => (await node.until(({ event }) => event === 'node')).peer as string))
    const gone = nodes[peers.indexOf(leader as string)] as CliNode
    const [other] = nodes.filter(node => node !== gone) as [CliNode]
    gone.signal('SIGINT')
    expect(await gone.exit).toBe(0)
    const next = await other.until(told => settled(told) && told.leader !== leader)
    expect(peers).toContain(next.leader)
    expect((await run('set', NS, 'k', 'v', '--data', other.dataDir)).code).toBe(0)
  })

  it('says what is wrong, and what to do next', async () => {
    expect(await run('bogus')).toMatchObject({ code: 2, err: expect.stringContaining('no command "bogus"') as string })
    expect(JSON.parse((await run('start', '--json')).err)).toMatchObject({ error: { name: 'UsageError' } })
    await using dead = await DeadPorts.open()
    expect(await run('get', NS, 'k', '--peer', `${dead.address}/p2p/12D3KooWGC6SmnNVLgYMbNVBuBdtKAxVrQFZPGSPKBXZ5EXnTZUe`, '--timeout', '300')).toMatchObject({
      code: 1, err: expect.stringContaining('get in /raft/demo gave up') as string
    })
  })

  it('prints its version for scripts, and its command set beside it', async () => {
    expect(await run('--version')).toEqual({ code: 0, out: expect.stringMatching(/^\d+\.\d+\.\d+$/) as string, err: `command set ${COMMAND_SET}` })
  })

  it.skipIf(process.getuid === undefined)('does not use a default data directory that belongs to another user', async () => {
    const path = join(directory, 'raftmesh-data')
    if (process.getuid?.() === 0) {
      await mkdir(path, { mode: 0o700 })
      await chown(path, 12_345, 12_345)
    } else {
      // Only root can change the owner of a file. Others can link to a directory of root.
      await symlink('/', path)
    }
    for (const command of [['start', '--namespace', NS, '--listen', '/ip4/127.0.0.1/tcp/0'], ['get', NS, 'k']]) {
      const { code, err } = await runCli(command, { cwd: directory })
      expect(code).not.toBe(0)
      expect(err).toContain('./raftmesh-data in this directory belongs to another user')
    }
  })
})
