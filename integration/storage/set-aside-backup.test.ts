import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openBackup } from '../../src/backup/backup-file.js'
import { execute, parseCommand } from '../../src/cli/args.js'
import { errorText } from '../../src/cli/output.js'
import { createNode, generateEncryptionKey, KeyRing } from '../../src/index.js'
import { recoverGroup } from '../../src/recovery/offline/recover.js'
import { collect, stream, text } from '../../test/storage/support.js'
import type { Cluster, Command, JoinOptions, RaftNode, StateMachine } from '../../src/index.js'

const NS = '/raft/orders'
const LATE = '/raft/late'
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })

let directory: string
const nodes = new Set<RaftNode>()
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-set-aside-')) })
afterEach(async () => {
  await stop(...nodes)
  await rm(directory, { recursive: true, force: true })
})

const path = (name: string): string => join(directory, name)

async function start (name: string, ...known: RaftNode[]): Promise<RaftNode> {
  const node = await createNode({ dataDir: path(name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: known.flatMap(other => other.addresses()) })
  nodes.add(node)
  return node
}

async function stop (...some: RaftNode[]): Promise<void> {
  for (const node of some) nodes.delete(node)
  await Promise.all(some.map(async node => { await node.stop() }))
}

async function run (...argv: string[]): Promise<string> {
  const parsed = parseCommand(argv, {})
  if (!('command' in parsed)) throw new Error('not a command')
  const out: string[] = []
  const print = (line: string): void => { out.push(line) }
  expect(await execute(parsed, { ...soon(), output: { out: print, err: print } })).toBe(0)
  return out.join('\n')
}

const refusal = async (...argv: string[]): Promise<string> => await run(...argv).then(() => 'no error', errorText)

/** Resolves when `holds` returns true. Calls it now and after each event of the cluster. */
async function until (cluster: Cluster, holds: () => boolean): Promise<void> {
  await new Promise<void>(resolve => {
    const look = (): void => { if (holds()) resolve() }
    for (const kind of ['state', 'leader', 'members', 'formation'] as const) cluster.addEventListener(kind, look)
    look()
  })
}

/**
 * Makes a group of three voters give way to a recovery of `a`. Before that, `b` and `c` acknowledge the write `late`, and their leader
 * appends `uncertain` alone. Returns the name of that leader. All nodes are stopped.
 */
async function giveWay (
  options: () => JoinOptions, write: (cluster: Cluster, name: string) => Promise<unknown>, { keys, hasSnapshot }: { keys?: KeyRing, hasSnapshot?: boolean }
): Promise<string> {
  const a = await start('a')
  const started = [a, await start('b', a), await start('c', a)]
  const clusters = await Promise.all(started.map(async node => await node.join(NS, { ...options(), bootstrap: { mode: 'expect', expect: 3 } })))
  await Promise.all(clusters.map(async cluster => { await cluster.ready(soon()) }))
  await write(clusters[0], 'early')
  await stop(a)
  await write(clusters[1], 'late')
  const [leader, follower] = clusters[1].isLeader() ? [1, 2] : [2, 1]
  if (hasSnapshot === true) await collect(clusters[leader].backup(soon()))
  await clusters[follower].close()
  const uncertain = write(clusters[leader], 'uncertain').then(() => 'acknowledged', () => 'failed')
  await until(clusters[leader], () => !clusters[leader].isLeader())
  await stop(...nodes)
  expect(await uncertain).toBe('failed')

  const recovered = await recoverGroup({ dataDir: path('a'), namespace: NS, keys, confirm: async () => true })
  const successor = await start('a')
  await (await successor.join(NS, options())).ready(soon())
  const name = 'abc'[leader]
  const member = await (await start(name, successor)).join(NS, options())
  await until(member, () => member.clusterId === recovered?.clusterId && member.members().length === 2)
  expect(await refusal('backup', NS, path('file'), '--set-aside', '--data', path(name))).toMatch(/while its node runs: stop that node/)
  await stop(...nodes)
  return name
}

/** Keeps the text of each command. */
class Journal implements StateMachine {
  lines: string[] = []

  apply (commands: readonly Command[]): Uint8Array[] {
    this.lines.push(...commands.map(({ data }) => text(data) as string))
    return commands.map(() => new Uint8Array(0))
  }

  snapshot (): AsyncIterable<Uint8Array> {
    const state = Buffer.from(JSON.stringify(this.lines))
    return (async function * () { yield state })()
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const state of source) this.lines = JSON.parse(text(state) as string) as string[]
  }

  async reset (): Promise<void> { this.lines = [] }
}

describe('the late writes of a group that has given way', () => {
  it('are restored under another name, from a sealed backup', async () => {
    const encryptionKey = generateEncryptionKey()
    await writeFile(path('key'), encryptionKey, { mode: 0o600 })
    await writeFile(path('wrong'), generateEncryptionKey(), { mode: 0o600 })
    const options = (): JoinOptions => ({ preset: 'local', encryptionKey })
    const name = await giveWay(options, async (cluster, key) => await cluster.set(key, 'yes', soon()), { keys: new KeyRing(encryptionKey) })
    const key = ['--key-file', path('key')]
    const backUp = (file: string): string[] => ['backup', NS, path(file), '--set-aside', '--data', path(name)]

    expect(await refusal(...backUp('whole'))).toMatch(/no key was given: pass that key with --key-file/)
    expect(await refusal(...backUp('whole'), '--key-file', path('wrong'))).toMatch(/is encrypted with key/)
    const incarnation = /set aside .*\(incarnation (\w+),/.exec(await run('inspect', '--data', path(name), ...key))?.[1] as string
    expect(await run(...backUp('whole'), ...key)).toMatch(/sealed with key[^]*certain up to index \d+, revision 2\. It also has/)
    const facts: unknown = JSON.parse(await run(...backUp('certain'), ...key, '--committed', '--incarnation', incarnation, '--json'))
    expect(facts).toMatchObject({ incarnation, revision: 2, committedRevision: 2 })
    expect(await readFile(path('whole'), 'latin1')).toContain('"version":1')

    for (const [file, uncertain] of [['whole', 'yes'], ['certain', undefined]] as const) {
      await run('restore', path(file), '--namespace', LATE, '--data', path(`${file}-node`), ...key)
      const copy = await (await start(`${file}-node`)).join(LATE, options())
      expect(await Promise.all(['early', 'late', 'uncertain'].map(async row => text(await copy.get(row, soon()))))).toEqual(['yes', 'yes', uncertain])
    }
  })

  it.each([false, true])("reach a program's own state machine on every member (with a snapshot: %s)", async hasSnapshot => {
    const options = (machine = new Journal()): JoinOptions => ({ preset: 'local', machine })
    const name = await giveWay(options, async (cluster, line) => await cluster.apply(Buffer.from(line), soon()), { hasSnapshot })
    await run('backup', NS, path('file'), '--set-aside', '--data', path(name))
    const { manifest } = await openBackup(stream(await readFile(path('file'))), undefined)
    expect(manifest.chunks).toBe(hasSnapshot ? 1 : 0)
    await run('restore', path('file'), '--namespace', LATE, '--data', path('first'))
    const machines = [new Journal(), new Journal()]
    const first = await start('first')
    await (await first.join(LATE, options(machines[0]))).ready(soon())
    const second = await (await start('second', first)).join(LATE, { ...options(machines[1]), bootstrap: { mode: 'join' } })
    await second.ready(soon())
    await second.apply(Buffer.from('new'), soon())
    await second.barrier(soon())
    expect(machines[1].lines).toEqual(['early', 'late', 'uncertain', 'new'])
    expect(machines[0].lines.slice(0, 3)).toEqual(['early', 'late', 'uncertain'])
  })
})

describe('backup --set-aside', () => {
  it('refuses options that do not fit', async () => {
    expect(await refusal('backup', NS, '--to', path('place'), '--set-aside')).toMatch(/needs a FILE/)
    expect(await refusal('backup', NS, path('file'), '--set-aside', '--peer', '127.0.0.1:1')).toMatch(/pass --data/)
    expect(await refusal('backup', NS, path('file'), '--committed')).toMatch(/need --set-aside/)
    expect(await refusal('backup', NS, path('file'), '--set-aside', '--data', path('none'))).toMatch(/has no data of a node/)
  })
})
