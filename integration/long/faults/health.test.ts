import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { execute, parseCommand } from '../../../src/cli/args.js'
import { partitionsMissing } from '../../faults/proxy-network.js'
import { NAMESPACE as namespace } from '../../faults/settings.js'
import { World } from '../../faults/world.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { Member } from '../../faults/member.js'

const wait = { timeout: 30_000, interval: 100 }

/** Runs `raftmesh ready` on a node, and returns what it prints or throws. */
async function ready ({ dataDir }: Member, timeout = '3s'): Promise<string> {
  const lines: string[] = []
  const output = { out: (line: string) => { lines.push(line) }, err: () => {} }
  const parsed = parseCommand(['ready', namespace, '--data', dataDir, '--timeout', timeout], {}) as Parsed
  return await execute(parsed, { signal: AbortSignal.timeout(60_000), output }).then(() => lines.join('\n'), (error: Error) => error.message)
}

/** Serves HTTP on a node, and returns a function that gets a path from it. */
async function probes ({ child }: Member): Promise<(path: string) => Promise<string>> {
  const url = await child.call('serveHttp', {})
  return async path => {
    const response = await fetch(`${url}${path}`)
    return `${response.status} ${await response.text()}`
  }
}

/** Matches a node in a message: its name, and its address with its peer id. */
const named = ({ peer }: Member): string => String.raw`\S+ \(\S*${peer}\)`

describe.skipIf(partitionsMissing !== undefined)('the health of three processes', () => {
  let world: World
  let leader: Member
  let followers: Member[]

  async function untilAllSay (faultTolerance: number): Promise<void> {
    const said = async ({ child }: Member): Promise<number | undefined> => (await child.call('stats', { namespace })).faultTolerance
    const running = world.members.filter(member => member.running)
    await expect.poll(async () => await Promise.all(running.map(said)), wait).toEqual(running.map(() => faultTolerance))
  }

  beforeEach(async () => {
    world = await World.create({ network: 'proxy', nodes: 3, clients: 0, print: () => {} })
    await untilAllSay(1)
    leader = world.leader as Member
    followers = world.members.filter(member => member !== leader)
  }, 120_000)
  afterEach(async () => {
    await world[Symbol.asyncDispose]()
    await world.removeFiles()
  })

  it('does not count a follower with a frozen disk, until the thaw', async () => {
    const [frozen, healthy] = followers
    const [atFrozen, atHealthy] = await Promise.all(followers.map(probes))
    await frozen.child.call('freezeDisk', { isFrozen: true })
    await leader.child.call('set', { namespace, key: 'k', value: 'v' })
    await untilAllSay(0)
    const fault = new RegExp(`node ${named(frozen)} has a disk that does not finish its writes`)
    expect(await atFrozen('/ready')).toMatch(/^503.*its disk/s)
    expect(await atFrozen('/safe-to-stop')).toMatch(/^200/)
    expect(await atHealthy('/ready')).toMatch(/^200/)
    expect(await atHealthy('/safe-to-stop')).toMatch(new RegExp(`^503.*${fault.source}`, 's'))
    expect(await atHealthy('/v1/status')).toMatch(fault)
    expect(await atHealthy('/metrics')).toContain(`raft_fault_tolerance{namespace="${namespace}"} 0\n`)
    expect(await ready(frozen)).toContain('the disk of this node does not finish its writes')
    expect(await ready(healthy)).toMatch(fault)
    expect(frozen.child.output).toContain('RAFTMESH_DISK_STALLED')

    await frozen.child.call('freezeDisk', { isFrozen: false })
    await untilAllSay(1)
    expect(await atFrozen('/ready')).toMatch(/^200/)
    expect(await ready(frozen, '30s')).toContain('is ready')
  })

  it('names two followers that do not reach each other, until they do', async () => {
    const [a, b] = followers.sort((x, y) => x.peer < y.peer ? -1 : 1)
    const mend = await world.network.cut([{ from: a.name, to: b.name }, { from: b.name, to: a.name }])
    await untilAllSay(0)
    expect(await ready(a)).toMatch(new RegExp(`nodes ${named(a)} and ${named(b)} do not reach each other`))
    await mend()
    await untilAllSay(1)
    await leader.kill()
    await expect.poll(async () => await a.child.call('set', { namespace, key: 'k', value: 'v' }).catch(String), wait).toHaveProperty('revision')
  })

  it('names the node that is down', async () => {
    const [down, running] = followers
    await down.kill()
    for (const member of [running, leader]) {
      const why = await ready(member)
      expect(why).toMatch(new RegExp(`node ${named(down)}`))
      expect(why).not.toContain('majority')
    }
  })
})
