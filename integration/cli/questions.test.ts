// @module-tag release
import { rename, writeFile } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { execute, parseCommand } from '../../src/cli/args.js'
import { ownerOf } from '../../src/cli/commands/election.js'
import { problemsOf } from '../../src/cli/commands/whole-node.js'
import { withConditions } from '../../src/requests/protocol/health-conditions.js'
import { UsageError } from '../../src/cli/usage-error.js'
import { createNode, generateEncryptionKey, LeaseNotFoundError, NoLeaderError, NotAuthorizedError } from '../../src/index.js'
import { keyOption } from '../../src/api/protections.js'
import type { Parsed } from '../../src/cli/command.js'
import type { Client, Cluster, ClusterStats, RaftNode } from '../../src/index.js'

const alone = { preset: 'local', bootstrap: { mode: 'force' } } as const
let mesh: Mesh
let node: RaftNode
let cluster: Cluster

beforeAll(async () => {
  mesh = await Mesh.create()
  node = await createNode({ name: 'berlin', dataDir: mesh.dataDir('asked'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  cluster = await node.join('/raft/a', alone)
  await node.join('/raft/b', alone)
})

afterAll(async () => {
  await node?.stop()
  await mesh?.[Symbol.asyncDispose]()
})

async function ask (line: string, data = mesh.dataDir('asked')): Promise<{ code: number, out: string, err: string }> {
  const all = { out: '', err: '' }
  const output = { out: (text: string) => { all.out += `${text}\n` }, err: (text: string) => { all.err += `${text}\n` } }
  const parsed = parseCommand([...line.split(' '), ...line.includes('--peer') ? [] : ['--data', data]]) as Parsed
  return { code: await execute(parsed, { signal: AbortSignal.timeout(50_000), output }), ...all }
}

it('names the node that holds a lock, a leadership or an item', async () => {
  const peer = node.peerId.toString()
  await cluster.lock('backup', { ttl: '5m' })
  await cluster.election('boss').campaign('me', { ttl: '5m' })
  await cluster.queue('mail').push('x')
  await cluster.queue('mail').pop({ worker: peer, visibility: '5m' })
  expect((await ask('lock ls /raft/a')).out).toMatch(/WAITING +NODE\nbackup .* 0 +berlin\n$/)
  expect(JSON.parse((await ask('lock ls /raft/a --json')).out)).toMatchObject({ locks: [{ holder: { by: peer }, nodeName: 'berlin' }] })
  expect(await ask('election leader /raft/a boss')).toEqual({ code: 0, out: 'me\n', err: '' })
  for (const line of ['queue list /raft/a mail taken', 'queue get /raft/a mail --item 1']) {
    expect((await ask(line)).err).toBe(`${peer} is the node berlin\n`)
  }
})

it('names the node as the holder of what a command takes with --data', async () => {
  const stop = new AbortController()
  const holding = [['lock', '/raft/a', 'local'], ['election', 'run', '/raft/a', 'local', 'v']].map(async command => {
    const parsed = parseCommand([...command, '--data', mesh.dataDir('asked'), '--', process.execPath, '-e', 'setTimeout(() => {}, 50000)'])
    await execute(parsed as Parsed, { signal: stop.signal, output: { out: () => {}, err: () => {} } })
  })
  try {
    await expect.poll(async () => (await ask('lock ls /raft/a')).out, { timeout: 10_000 }).toMatch(/\nlocal .* berlin\n/)
    await expect.poll(async () => (await ask('election leader /raft/a local --json')).out, { timeout: 10_000 }).toContain('berlin')
  } finally {
    stop.abort()
    await Promise.allSettled(holding)
  }
})

it('election leader does without the holder only for a missing right or an ended lease', async () => {
  const { token } = await cluster.election('chief').campaign('me', { ttl: '5m' })
  const ownerAfter = async (error: Error): Promise<string | undefined> => {
    const client = { rows: cluster.rows.bind(cluster), leases: { timeToLive: async () => { throw error } } }
    return await ownerOf(client as unknown as Client, 'chief', token, new AbortController().signal)
  }
  for (const error of [new NotAuthorizedError('No right'), new LeaseNotFoundError('Ended')]) expect(await ownerAfter(error)).toBeUndefined()
  await expect(ownerAfter(new NoLeaderError('No leader'))).rejects.toThrow(NoLeaderError)
})

it('status and ready need a namespace with --peer', async () => {
  for (const command of ['status', 'ready']) {
    const asked = ask(`${command} --peer ${String(node.addresses()[0])}`)
    await expect(asked).rejects.toThrow(UsageError)
    await expect(asked).rejects.toThrow(new RegExp(`"raftmesh ${command} NS --peer ADDRESS".*"raftmesh ${command} --data DIR"`))
  }
})

it('status and ready cover all namespaces of the node, and fail if one has not formed', async () => {
  expect(JSON.parse((await ask('ready --json')).out)).toMatchObject({ ready: true, namespaces: ['/raft/a', '/raft/b'] })
  expect(await ask('status')).toMatchObject({ code: 0, out: expect.stringMatching(/\n\/raft\/a +leader +berlin +0 +ok\n\/raft\/b .* ok\n$/) })

  await node.pool('/raft/pool', { directory: alone, replicas: 1 })
  expect(JSON.parse((await ask('ready --json')).out)).toMatchObject({ namespaces: ['/raft/a', '/raft/b', '/raft/pool'] })

  await node.join('/raft/c', { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  expect(await ask('status --timeout 2s')).toMatchObject({ code: 1, out: expect.stringMatching(/\n\/raft\/c .*has not formed/) })
  await expect(ask('ready --timeout 2s')).rejects.toThrow('/raft/')
})

it.each(['joining', 'removed'])('status does not call a node healthy that is %s, although it knows a leader', state => {
  expect(problemsOf(cluster.stats())).toEqual([])
  expect(problemsOf(withConditions({ ...cluster.stats(), state } as ClusterStats))).toEqual([`this node is ${state}`])
  expect(problemsOf(withConditions({ ...cluster.stats(), diskStalled: true }))).toHaveLength(1)
})

it('ready waits for the join of a namespace of which the program has only a client so far', async () => {
  await using late = await createNode({ dataDir: mesh.dataDir('late') })
  late.client('/raft/late')
  const parsed = parseCommand(['ready', '--json', '--data', mesh.dataDir('late')]) as Parsed
  let out = ''
  const ready = execute(parsed, { signal: AbortSignal.timeout(50_000), output: { out: text => { out += text }, err: () => {} } })
  expect(await Promise.race([ready, pause(1_000, 'waits')])).toBe('waits')
  await late.join('/raft/late', alone)
  expect([await ready, JSON.parse(out)]).toMatchObject([0, { namespaces: ['/raft/late'] }])
})

it('ready checks a namespace that had only a client at first, and is joined during the wait for another one', async () => {
  await using first = await createNode({ dataDir: mesh.dataDir('first'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using second = await createNode({ dataDir: mesh.dataDir('second'), bootstrap: first.addresses() })
  const pair = { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } } as const
  first.client('/raft/1-late')
  await first.join('/raft/2-formed', alone)
  await first.join('/raft/3-forming', pair)
  let out = ''
  const parsed = parseCommand(['ready', '--data', mesh.dataDir('first')]) as Parsed
  const ready = execute(parsed, { signal: AbortSignal.timeout(50_000), output: { out: text => { out += text }, err: () => {} } })
  await expect.poll(() => out, { timeout: 30_000 }).toContain('/raft/2-formed')
  await first.join('/raft/1-late', alone)
  await second.join('/raft/3-forming', pair)
  expect(await ready).toBe(0)
  expect(out.match(/\/raft\/[\w-]+/g)).toEqual(['/raft/2-formed', '/raft/3-forming', '/raft/1-late'])
})

it('status and ready choose the key of each namespace from the key file', async () => {
  const [data, file] = [mesh.dataDir('keys'), `${mesh.dataDir('keys')}.key`]
  await using keyed = await createNode({ dataDir: data })
  const keys = Array.from({ length: 20 }, generateEncryptionKey)
  await Promise.all([keys[0], keys[19], undefined].map(async (encryptionKey, i) => await keyed.join(`/raft/k${i}`, { ...alone, ...keyOption(encryptionKey) })))
  await writeFile(file, keys.join('\n'), { mode: 0o600 })
  for (const command of ['ready', 'status']) expect(await ask(`${command} --key-file ${file}`, data)).toMatchObject({ code: 0 })
  await writeFile(file, keys[0])
  expect((await ask(`status --key-file ${file}`, data)).out).toMatch(/k0 .* ok\n.*k1 .*is sealed with key.*\n.*k2 .* ok\n/)
})

it('ready names all namespaces that are not ready, and no other', async () => {
  await using some = await createNode({ dataDir: mesh.dataDir('some') })
  for (const name of ['a', 'c']) await some.join(`/raft/${name}`, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  await (await some.join('/raft/b', alone)).ready()
  const error = await ask('ready --timeout 2s', mesh.dataDir('some')).catch(String)
  expect(new Set(String(error).match(/\/raft\/\w/g))).toEqual(new Set(['/raft/a', '/raft/c']))
})

it('status reports a failed join, a quota that is used up, and a renamed data directory', async () => {
  const data = mesh.dataDir('ill')
  await using ill = await createNode({ dataDir: data })
  const [full, encryptionKey] = [await ill.join('/raft/full', alone), generateEncryptionKey()]
  const sealed = await ill.join('/raft/sealed', { ...alone, encryptionKey })
  await sealed.set('a', '1')
  await sealed.close()
  await expect(ill.join('/raft/sealed', { encryptionKey: generateEncryptionKey() })).rejects.toThrow()
  expect(await ask('status', data)).toMatchObject({ code: 1, out: expect.stringMatching(/sealed .*its join has failed: .*key/) })
  await expect(ask('ready --timeout 1s', data)).rejects.toThrow('/raft/sealed: its join has failed')
  await (await ill.join('/raft/sealed', { encryptionKey })).close()
  expect((await ask('status', data)).code).toBe(0)

  await full.setQuota({ keys: 1 })
  await full.set('a', '1')
  await expect.poll(async () => (await ask('status', data)).out).toContain('the quota of keys is used up')

  await rename(data, `${data}-moved`)
  await expect.poll(async () => (await ask('status', `${data}-moved`)).out, { timeout: 10_000 }).toContain('was renamed')
  await rename(`${data}-moved`, data)
  await expect.poll(async () => (await ask('status', data)).out, { timeout: 10_000 }).not.toContain('was renamed')
})
