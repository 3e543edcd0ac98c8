import { randomUUID } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { waitFor } from '../support/growth-load.js'
import { programOf } from '../support/program-of.js'
import type { Variant } from '../support/secrets.js'
import type { GrowingGroup, MemberProcess } from './growing-group.js'
import type { GrowingMethods, Mark } from './growing-process.js'

interface Node extends MemberProcess { readonly child: Child<GrowingMethods>, readonly peer: string, readonly address: string }

const VOTERS = 3
const AS_VOTER = { bootstrap: { mode: 'expect', expect: VOTERS } } as const
const AS_LEARNER = { bootstrap: { mode: 'join' }, role: 'learner' } as const
const NONE = undefined as never

/** Starts three voters with the default options for snapshots and history, and a client in a fourth process. */
export async function startGrowingRaftmesh ({ root = programPath(''), secrets }: Variant = {}): Promise<GrowingGroup> {
  const key = secrets?.encryptionKey
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-growth-'))
  const firstPort = await findFreePorts()
  const children: Array<Child<GrowingMethods>> = []
  const voters: Node[] = []
  let learners = 0
  let mark: Mark

  const startChild = (name: string): Child<GrowingMethods> => {
    const child = new Child<GrowingMethods>({ name, script: programOf(root, 'systems/growing-process.js') })
    children.push(child)
    return child
  }
  const startNode = async (name: string, port: number): Promise<Node> => {
    const [child, dataDir] = [startChild(name), join(directory, name)]
    const bootstrap = voters.filter(voter => voter.name !== name).map(({ address }) => address)
    return { name, pid: child.pid, dataDir, child, ...await child.call('start', { dataDir, port, bootstrap, key }) }
  }
  const startVoter = async (i: number): Promise<void> => { voters[i] = await startNode(`raftmesh-${i + 1}`, firstPort + i) }
  const leader = async (): Promise<Node> => {
    let leads: boolean[] = []
    await waitFor('a leader', async () => {
      leads = await Promise.all(voters.map(async ({ child }) => await child.call('leads', NONE)))
      return leads.filter(Boolean).length === 1
    })
    return voters[leads.indexOf(true)]
  }
  const catchUp = async ({ child }: Node, options: typeof AS_VOTER | typeof AS_LEARNER): Promise<void> => {
    await child.call('join', options)
    await child.call('awaitMark', mark)
  }
  const backup = async (path: string): Promise<void> => { await (await leader()).child.call('backup', path) }
  const dispose = async (): Promise<void> => {
    await Promise.all(children.map(async child => await child.kill('SIGKILL')))
    await rm(directory, { recursive: true, force: true })
  }

  try {
    for (let i = 0; i < VOTERS; i++) await startVoter(i)
    await Promise.all(voters.map(async ({ child }) => {
      await child.call('join', AS_VOTER)
      await child.call('awaitVoters', VOTERS)
    }))
    const client = startChild('client')
    await client.call('visit', { peers: voters.map(({ address }) => address), key })
    const writeMark = async (): Promise<void> => { mark = await client.call('writeMark', randomUUID()) }
    return {
      maxLearners: Infinity,
      leader,
      writeValues: async options => { await client.call('writeValues', options) },
      finishOrders: async count => { await client.call('finishOrders', count) },
      writeMark,
      dropLog: async () => {
        for (const { child } of voters) {
          await child.call('close', NONE)
          await child.call('join', { ...AS_VOTER, snapshots: { trailing: 1 } })
          await child.call('awaitMark', mark)
        }
        // A backup begins with a snapshot, after which the log is deleted.
        await writeMark()
        await backup(join(directory, 'backup'))
      },
      startQuietWriter: async () => {
        await client.call('startQuietWriter', NONE)
        return async () => await client.call('endQuietWriter', NONE)
      },
      prepareMember: async () => {
        const node = await startNode(`learner-${++learners}`, 0)
        return {
          begin: () => ({ ...node, ready: catchUp(node, AS_LEARNER) }),
          source: async () => await node.child.call('source', NONE),
          remove: async () => {
            await node.child.kill('SIGKILL')
            await (await leader()).child.call('remove', node.peer)
            await rm(node.dataDir, { recursive: true })
          }
        }
      },
      killFollower: async () => {
        const i = (voters.indexOf(await leader()) + 1) % VOTERS
        await voters[i].child.kill('SIGKILL')
        return async () => {
          await startVoter(i)
          await catchUp(voters[i], AS_VOTER)
        }
      },
      backup,
      [Symbol.asyncDispose]: dispose
    }
  } catch (error) {
    await dispose()
    throw error
  }
}
