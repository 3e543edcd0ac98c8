/**
 * The four main uses: namespaces, cron and locks in member.ts, and a client in client.ts. This file starts three members and the client,
 * each in its own process. Kill one member with `kill -9 PID`, and the others go on. Ctrl-C stops them all.
 *
 *     npm run example -- main-uses
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateEncryptionKey } from 'raftmesh/spawn'
import type { ChildProcess } from 'node:child_process'

const cwd = await mkdtemp(join(tmpdir(), 'raftmesh-main-uses-'))
const env = { ...process.env, KEY: process.env.KEY ?? generateEncryptionKey() }
const stop = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => { stop.abort() })

const exits: Array<Promise<unknown>> = []
function start (file: string, args: string[]): ChildProcess {
  const child = fork(new URL(file, import.meta.url), args, { cwd, env })
  stop.signal.addEventListener('abort', () => child.kill())
  exits.push(once(child, 'exit'))
  return child
}

try {
  const addresses: string[] = []
  for (const name of ['a', 'b', 'c']) {
    const [address] = await once(start('member.js', [name, '127.0.0.1:0', ...addresses]), 'message', { signal: stop.signal })
    addresses.push(String(address))
  }
  start('client.js', addresses)
} finally {
  await Promise.all(exits)
  await rm(cwd, { recursive: true, force: true })
}
