import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { generateEncryptionKey, KeyRing } from '../../../src/index.js'
import { RestartableGroup } from '../../support/restartable-group.js'

const NS = '/raft/orders'
const VALUES = 600
const VALUE_BYTES = 100_000

describe('key rotation by three rolling redeploys', () => {
  it('works with 60 MB of data, and "raftmesh ready" shows the progress', async () => {
    const [old, next] = [generateEncryptionKey(), generateEncryptionKey()]
    const group = await RestartableGroup.form(NS, ['a', 'b', 'c'], { encryptionKey: old })
    const value = new Uint8Array(randomBytes(VALUE_BYTES))
    for (let n = 0; n < VALUES; n++) await group.cluster('a').set(`key/${n}`, value)
    const keyFile = group.dataDir('orders.key')
    let printed = ''
    for (const keys of [[old, next], [next, old], [next]]) {
      await writeFile(keyFile, keys.join('\n'), { mode: 0o600 })
      for (const name of group.names) {
        await group.stop(name)
        const cluster = await group.start(name, { encryptionKey: new KeyRing({ keys }) })
        const command = [programPath('src/cli/main.js'), 'ready', NS, '--data', group.dataDir(name), '--key-file', keyFile]
        printed += (await promisify(execFile)(process.execPath, command)).stderr
        expect(cluster.stats().atRest?.needs).toEqual([new KeyRing(keys[0]).current.id])
      }
    }
    console.warn(printed)
    expect(printed).toMatch(/waiting for \/raft\/orders: its data is being encrypted with key \w+: [\d.]+ MB are done/)
    for (const name of group.names) expect(Buffer.compare(await group.cluster(name).get(`key/${VALUES - 1}`) ?? new Uint8Array(), value)).toBe(0)
  })
})
