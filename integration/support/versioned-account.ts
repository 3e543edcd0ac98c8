import { text } from 'node:stream/consumers'
import { expect, onTestFinished } from 'vitest'
import { testMesh } from '../../src/testing/index.js'
import type { Command, JoinOptions, SnapshotContext, SnapshotMeta, StateMachine } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

export const TOO_OLD = /has version 1, and th.* knows only version 0/

export const deposit = (amount: number): Uint8Array => Buffer.from(String(amount))

/** Version 1 refuses deposits above 100, and has another form of snapshot. `knows`: the highest version of the program. */
export class Account implements StateMachine {
  balance = 0
  /** Version of each command that this object has got, and of each snapshot that it has restored. */
  readonly seen = { commands: [] as unknown[], snapshots: [] as unknown[] }

  constructor (public knows: number) {}

  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ data, version = 0 }) => {
      this.seen.commands.push(version)
      const amount = Number(Buffer.from(data))
      if (Math.min(version, this.knows) === 0 || amount <= 100) this.balance += amount
      return Buffer.from(String(this.balance))
    })
  }

  async * snapshot ({ version }: SnapshotContext = { version: this.knows }): AsyncGenerator<Uint8Array> {
    yield Buffer.from(JSON.stringify({ [version === 0 ? 'old' : 'new']: [this.balance] }))
  }

  async restore (source: AsyncIterable<Uint8Array>, { version = 0 }: SnapshotMeta): Promise<void> {
    this.seen.snapshots.push(version)
    this.balance = (JSON.parse(await text(source)) as Record<string, number[]>)[Math.min(version, this.knows) === 0 ? 'old' : 'new'][0]
  }
}

interface Deployment {
  readonly mesh: TestMesh
  readonly accounts: Account[]
  deploy: (index: number, version: number) => Promise<void>
  expectAll: (balance: number, machineVersion: number) => Promise<void>
}

/** Starts a node for each version. The program of version 0 does not have the option. */
export async function start (versions: number[], more: (account: Account, index: number) => JoinOptions = () => ({})): Promise<Deployment> {
  const accounts: Account[] = []
  const mesh = await testMesh({
    nodes: versions.length,
    join: index => {
      const machine = accounts[index] = new Account(versions[index])
      return { machine, ...versions[index] === 0 ? {} : { machineVersion: versions[index] }, ...more(machine, index) }
    }
  })
  onTestFinished(async () => { await mesh.close() })
  return {
    mesh,
    accounts,
    deploy: async (index, version) => {
      versions[index] = version
      await mesh.at(index).restart()
      await mesh.at(index).cluster.ready()
    },
    expectAll: async (balance, machineVersion) => {
      for (const { cluster, index } of mesh.nodes.filter(node => node.isRunning)) {
        await cluster.barrier()
        expect(accounts[index].balance).toBe(balance)
        expect(cluster.stats()).toMatchObject({ machineVersion, knownMachineVersion: versions[index] })
      }
    }
  }
}
