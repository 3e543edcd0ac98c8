/** A member of the upgrade test that runs this version. */
import { cluster, node, served } from '../../test/support/node-process.js'
import { ExactlyOnce } from '../../src/index.js'
import { encodeKvCommand } from '../../src/machine/index.js'
import { readResult } from '../../src/protocol/kv-results.js'
import { addLedger, KV } from './ledger-member.js'
import { writeAsHolder } from './lock-holder.js'
import type { NewMemberMethods } from './ledger-member.js'
import type { KvHandle } from '../../src/handle/handle.js'

const methods: NewMemberMethods = {
  verify: async namespace => await cluster(namespace).verify(),
  useNewCommand: async through => {
    await using client = node().raft.client(KV)
    const handle = (through === 'member' ? cluster(KV) : client) as unknown as KvHandle
    const command = encodeKvCommand({ type: 'line-cancel', claim: new Uint8Array(16), ttl: 100 })
    const propose = async (): Promise<void> => { readResult((await handle.propose('line-cancel', command)).result) }
    // In a bundle, whose other write must succeed in any case, and then alone.
    const [inBundle] = await Promise.all([propose().then(() => 'done', (error: Error) => error.name), handle.set('neighbour', through)])
    if (inBundle !== 'done' && inBundle !== 'MembershipError') throw new Error(`The command of a bundle has failed with ${inBundle}`)
    await propose()
  },
  contend: async rounds => {
    await using client = node().raft.client(KV)
    await Promise.all([cluster(KV), client].map(async handle => { for (let i = 0; i < rounds; i++) await writeAsHolder(handle) }))
  }
}

addLedger(served, { ExactlyOnce })
Object.assign(served, methods)
