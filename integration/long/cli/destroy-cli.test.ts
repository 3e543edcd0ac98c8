import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { execute, parseCommand } from '../../../src/cli/args.js'
import '../../../src/index.js'

const SECRET = 'the secret of the gateway in this test'
let directory: string

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-destroy-cli-'))
  process.env['RAFTMESH_SECRET'] = SECRET
})
afterAll(async () => {
  delete process.env['RAFTMESH_SECRET']
  await rm(directory, { recursive: true, force: true })
})

async function type (line: string, out: (line: string) => void = () => {}, signal = new AbortController().signal): Promise<number> {
  const parsed = parseCommand([...line.split(' '), '--data', directory])
  if (!('command' in parsed)) throw new Error('not a command')
  return await execute(parsed, { signal, output: { out, err: () => {} } })
}

/** Starts a node, and resolves once each namespace has a leader or is reported as deleted. */
async function start (...namespaces: string[]): Promise<AsyncDisposable & { url: string }> {
  const stop = new AbortController()
  const waiting = new Set(namespaces)
  let [url, running] = ['', Promise.resolve(0)]
  await new Promise((resolve, reject) => {
    running = type(`start -n ${namespaces.join(' -n ')} --expect 1 --preset local --http 127.0.0.1:0 --http-admin --json`, line => {
      const event = JSON.parse(line) as { event: string, namespace: string, state?: string, url?: string }
      url = event.url?.replace(/\/$/, '') ?? url
      if ((event.event === 'deleted' || event.state === 'leader') && waiting.delete(event.namespace) && waiting.size === 0) resolve(url)
    }, stop.signal)
    running.catch(reject)
  })
  return { url, [Symbol.asyncDispose]: async () => { stop.abort(); await running } }
}

it('deletes namespaces by the command line and over HTTP, and the node goes on with the others', async () => {
  const status = async (url: string, method = 'GET'): Promise<number> => {
    return (await fetch(url, { method, headers: { authorization: `Bearer ${SECRET}` } })).status
  }
  {
    await using node = await start('/raft/a', '/raft/b', '/raft/c')
    await expect(type('destroy /raft/a')).rejects.toThrow('add --yes')
    expect(await type('destroy /raft/a --yes')).toBe(0)
    expect(await status(`${node.url}/v1/namespace?ns=/raft/b`, 'DELETE')).toBe(400)
    expect(await status(`${node.url}/v1/namespace?ns=/raft/b&confirm=/raft/c`, 'DELETE')).toBe(400)
    expect(await status(`${node.url}/v1/namespace?ns=/raft/b&confirm=/raft/b`, 'DELETE')).toBe(204)
    await expect.poll(async () => await status(`${node.url}/v1/members?ns=/raft/b`)).toBe(404)
    await expect.poll(async () => await status(`${node.url}/ready`)).toBe(200)
  }
  await expect(type('start -n /raft/a')).rejects.toThrow('/raft/a was deleted')
  expect(await type('drop-data /raft/a --yes')).toBe(0)
  await using node = await start('/raft/a', '/raft/b')
  expect(await status(`${node.url}/v1/members?ns=/raft/a`)).toBe(200)
  expect(await status(`${node.url}/v1/members?ns=/raft/b`)).toBe(404)
  expect(await status(`${node.url}/ready`)).toBe(200)
})
