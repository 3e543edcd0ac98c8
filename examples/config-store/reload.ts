/**
 * Runs a service with the configuration of a project, and reloads it when that changes:
 *
 *     RAFT_JOIN_ADDRESSES=127.0.0.1:7000 node reload.js PROJECT FILE -- COMMAND…
 *
 * Writes the configuration to FILE, then starts COMMAND. After each change it writes FILE again and sends SIGHUP to the service, which
 * should then read it. Ends with the service.
 */
import { spawn } from 'node:child_process'
import { rename, writeFile } from 'node:fs/promises'
import { z } from 'zod'
import { createNode } from 'raftmesh'
import { toMultiaddr } from '../shared/address.js'
import { keepTrying } from '../shared/keep-trying.js'
import { readSettings } from '../shared/settings.js'
import { followConfig } from './follow.js'
import type { ChildProcess } from 'node:child_process'

const { RAFT_JOIN_ADDRESSES, RAFT_SECRET } = readSettings({ RAFT_JOIN_ADDRESSES: z.string(), RAFT_SECRET: z.string().min(32).optional() })
const [project = '', file = '', dashes, command = '', ...args] = process.argv.slice(2)
if (dashes !== '--' || command === '') {
  console.error('Usage: reload.js PROJECT FILE -- COMMAND…')
  process.exit(2)
}

// A client: it reads from the nodes of the store, and continues with another one if a node fails.
const node = await createNode({ bootstrap: RAFT_JOIN_ADDRESSES.split(',').map(toMultiaddr) })
const client = node.client(`/raft/config/${project}`, RAFT_SECRET === undefined ? {} : { encryptionKey: RAFT_SECRET })

let service: ChildProcess | undefined
let written = ''
// At Ctrl-C, at SIGTERM, and when a program that started this one over IPC is gone.
for (const event of ['SIGINT', 'SIGTERM', 'disconnect']) {
  process.on(event, () => {
    if (service === undefined) process.exit(1)
    service.kill()
  })
}

async function load (configuration: object): Promise<void> {
  const text = JSON.stringify(configuration, undefined, 2)
  if (text === written) return
  // The service never sees half of a file.
  await writeFile(`${file}.new`, text)
  await rename(`${file}.new`, file)
  written = text
  if (service === undefined) {
    service = spawn(command, args, { stdio: 'inherit' })
    service.on('error', error => { throw error })
    service.on('exit', code => process.exit(code ?? 1))
  } else {
    service.kill('SIGHUP')
  }
}

// While the store does not answer, the service continues with what it has.
await keepTrying(`follow the configuration of ${project}`, async () => {
  for await (const configuration of followConfig(client.config(project))) await load(configuration)
})
