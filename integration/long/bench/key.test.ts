import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TIMEOUTS } from '../../../bench/scenarios/bench.js'
import { secretsFor } from '../../../bench/support/secrets.js'
import { base64, EtcdGateway, startEtcd } from '../../../bench/systems/etcd-system.js'
import { startGrowingRaftmesh } from '../../../bench/systems/growing-raftmesh.js'
import { findEtcdServer } from '../../../bench/systems/peers.js'
import { RaftmeshSystem } from '../../../bench/systems/raftmesh-system.js'
import { callServer } from '../../../bench/systems/server-cluster.js'
import { hasGo } from '../../support/go.js'
import type { PeerProgram } from '../../../bench/systems/peers.js'

async function isOnDisk (directory: string, text: string): Promise<boolean> {
  const files = (await readdir(directory, { recursive: true, withFileTypes: true })).filter(entry => entry.isFile())
  return (await Promise.all(files.map(async ({ parentPath, name }) => await readFile(join(parentPath, name))))).some(bytes => bytes.includes(text))
}

it.each([true, false])('with the key %s, the members encrypt their disks and the gateway uses TLS, or neither', async key => {
  await using secrets = await secretsFor({ key })
  await using system = await RaftmeshSystem.start(TIMEOUTS, { secrets })
  try {
    const [url, value] = [await system.httpUrl(), 'a value in clear text']
    expect(new URL(url).protocol).toBe(key ? 'https:' : 'http:')
    await callServer(`${url}/v1/kv/key`, { method: 'PUT', body: value, ca: secrets?.tls.cert })
    expect(await callServer(`${url}/v1/kv/key`, { ca: secrets?.tls.cert })).toBe(value)
    expect(await isOnDisk(system.mesh.directory, value)).toBe(!key)
  } finally {
    // A node with a gateway cannot be stopped.
    await Promise.all(system.mesh.nodes.map(async node => await node.kill()))
  }
})

it.each([true, false])('with the key %s, a new member of the part growth encrypts its disk, or does not', async key => {
  await using secrets = await secretsFor({ key })
  await using group = await startGrowingRaftmesh({ secrets })
  await group.writeValues({ count: 1, valueBytes: 16 })
  await group.writeMark()
  const { dataDir, ready } = (await group.prepareMember()).begin()
  await ready
  expect(await isOnDisk(dataDir, 'key/000000000')).toBe(!key)
})

it.runIf(hasGo)('with a key, etcd uses TLS for clients and peers', async () => {
  const program = findEtcdServer(console.warn) as PeerProgram
  await using secrets = await secretsFor({ key: true })
  await using etcd = await startEtcd(program, TIMEOUTS, secrets?.tls)
  for (const { process: { args } } of etcd.members) {
    expect(args).toEqual(expect.arrayContaining(['--cert-file', '--peer-cert-file', '--peer-client-cert-auth']))
    expect(new Set(args.join(' ').match(/\w+:\/\//g))).toEqual(new Set(['https://']))
  }
  const response = await new EtcdGateway(program, secrets?.tls).post(await etcd.leader(), 'kv/put', { key: base64('key'), value: base64('value') })
  expect(response).toMatchObject({ header: { revision: '2' } })
})
