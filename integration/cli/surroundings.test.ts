// @module-tag release
/** A node of `raftmesh start` and what changes around it. */
import { execFile, spawn } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { copyFile, open, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { temporaryDirectory } from '../../test/storage/support.js'
import { CliNode, launchCli, runCli } from '../support/cli-process.js'

const ALONE = ['--namespace', '/raft/a', '--bootstrap-mode', 'force']
const WAIT = { timeout: 60_000 }

it('goes on when the readers of its output have ended, and stops in order at SIGHUP', async () => {
  const data = join(await temporaryDirectory(), 'a')
  const child = launchCli(['start', '--data', data, ...ALONE])
  const exit = once(child, 'exit')
  try {
    await once(child.stdout!, 'data')
    child.stdout!.destroy()
    child.stderr!.destroy()
    expect(await runCli(['ready', '--data', data])).toMatchObject({ code: 0 })
    child.kill('SIGHUP')
    expect(await exit).toEqual([0, null])
  } finally {
    child.kill('SIGKILL')
  }
})

it('serves a renewed certificate, and keeps the old one beside files that do not work', async () => {
  const directory = await temporaryDirectory()
  const at = (name: string): string => join(directory, name)
  const make = async (name: string, type = ['ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1']): Promise<void> => {
    await promisify(execFile)('openssl', ['req', '-x509', '-newkey', ...type, '-nodes', '-subj', `/CN=${name}`, '-keyout', at(`${name}.key`), '-out', at(`${name}.pem`)])
  }
  await Promise.all([make('old'), make('new'), make('rsa', ['rsa:2048'])])
  const [cert, key] = [at('old.pem'), at('old.key')]
  const node = new CliNode(at('a'), [...ALONE, '--http', '127.0.0.1:0', '--no-secret', '--http-cert', cert, '--http-key', key])
  try {
    const { port } = new URL(String((await node.until(({ event }) => event === 'http')).url))
    const served = async (): Promise<string> => {
      const socket = connect({ host: '127.0.0.1', port: Number(port), rejectUnauthorized: false })
      await once(socket, 'secureConnect')
      const { subject } = new X509Certificate(socket.getPeerCertificate().raw)
      socket.destroy()
      return subject
    }
    const faults = [
      async () => { await writeFile(cert, (await readFile(at('new.pem'))).subarray(0, 200)) },
      async () => { await copyFile(at('rsa.pem'), cert) },
      async () => { await rm(cert) }
    ]
    for (const [i, fault] of faults.entries()) {
      await fault()
      await expect.poll(() => node.errors.match(/RAFTMESH_CERTIFICATE/g), WAIT).toHaveLength(i + 1)
      expect(await served()).toBe('CN=old')
    }
    await Promise.all([copyFile(at('new.pem'), cert), copyFile(at('new.key'), key)])
    await expect.poll(served, WAIT).toBe('CN=new')
  } finally {
    await node.kill()
  }
})

it('lets a program put its item back for later, also over HTTP, and explains mistakes in the words of their readers', async () => {
  const directory = await temporaryDirectory()
  const node = new CliNode(join(directory, 'a'), [...ALONE, '--http', '127.0.0.1:0', '--no-secret'])
  const { url } = await node.until(({ event }) => event === 'http')
  const send = async (path: string, body?: object): Promise<Record<string, unknown>> => {
    const init = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    return await (await fetch(`${String(url)}/v1/queues/${path}`, init)).json() as Record<string, unknown>
  }
  const worker = launchCli(['queue', 'work', '/raft/a', 'q', '--later-code', '75', '--later', '3600000', '--data', node.dataDir, '--', 'sh', '-c', 'exit 75'])
  try {
    for (const queue of ['q', 'web']) expect(await node.run('queue', 'push', '/raft/a', queue, 'x')).toMatchObject({ code: 0 })
    const { token, items } = await send('web/take', {}) as { token: number, items: Array<{ sequence: number }> }
    expect(await send('web/release', { token, items: [items[0].sequence], untried: true, delay: '1h' })).toEqual({ items: 1 })
    for (const queue of ['q', 'web']) await expect.poll(async () => await send(queue), WAIT).toMatchObject({ ready: 0, taken: 0, delayed: 1 })
    await writeFile(join(directory, 'txn.json'), '{ "compare": [{ "key": "a", "version": "0" }], "then": [] }')
    expect((await node.run('txn', '/raft/a', join(directory, 'txn.json'))).err).toContain('must be a number, or limits')
  } finally {
    worker.kill('SIGKILL')
    await node.kill()
  }
})

describe('a program that gets warnings', () => {
  const args = (end = ''): string[] => ['--input-type=module', '-e', `
    const { emitWarning } = await import(${JSON.stringify(new URL('../../dist/src/base/warn.js', import.meta.url).href)})
    for await (const _ of process.stdin);
    for (let n = 0; n < 5; n++) await new Promise(resolve => setTimeout(resolve, 10, emitWarning('trouble', 'RAFTMESH_WAITING')))
    ${end}`]

  it('goes on after the reader of its standard error has ended', async () => {
    const child = spawn(process.execPath, args())
    await once(child.stderr.destroy(), 'close')
    child.stdin.end()
    expect(await once(child, 'exit')).toEqual([0, null])
  })

  it.runIf(existsSync('/dev/full')).each([
    ['goes on', '', 0],
    ['still hears of its own failed writes', "process.stderr.on('error', () => process.exit(7)).write('own')", 7]
  ])('%s with its standard error on a full disk', async (_, end, code) => {
    await using full = await open('/dev/full', 'w')
    expect(await once(spawn(process.execPath, args(end), { stdio: ['ignore', 'ignore', full.fd] }), 'exit')).toEqual([code, null])
  })
})

it('ends a watch quietly when its reader has ended, but not a command that runs a program', async () => {
  const node = new CliNode(join(await temporaryDirectory(), 'a'), ALONE)
  await node.addresses()
  await node.run('ready')
  const watch = launchCli(['watch', '/raft/a', '--from', '1', '--data', node.dataDir])
  const lock = launchCli(['lock', '/raft/a', 'l', '--data', node.dataDir, '--', 'sh', '-c', 'exit 9'])
  const ends = Promise.all([once(watch, 'exit'), text(watch.stderr!), once(lock, 'exit')])
  for (const stream of [watch.stdout, lock.stdout, lock.stderr]) stream!.destroy()
  try {
    expect(await node.run('set', '/raft/a', 'k', 'v')).toMatchObject({ code: 0 })
    expect(await ends).toEqual([[0, null], '', [9, null]])
  } finally {
    for (const child of [watch, lock]) child.kill('SIGKILL')
    await node.kill()
  }
})
