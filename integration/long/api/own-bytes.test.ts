import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ExactlyOnce, importEntries, KeyRing, openCommandSession, restoreGroup } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Client, Cluster, Command, JoinOptions, Session, StateMachine } from '../../../src/index.js'

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
const text = (bytes: Uint8Array | undefined): string | undefined => bytes === undefined ? undefined : new TextDecoder().decode(bytes)
// A busy machine can delay heartbeats for longer than the preset's election timeout.
const OPTIONS = { preset: 'local', timeouts: { election: 2_000, request: 30_000 }, bootstrap: { mode: 'expect', expect: 3 } } as const

const SPOILED = 0x23

/** Makes a call with buffers from `lend`, and overwrites them as soon as the call returns. */
function lending<T> (call: (lend: (text: string) => Uint8Array) => T): T {
  const lent: Uint8Array[] = []
  const result = call(text => {
    // A Buffer, because its `slice` does not copy.
    const buffer = Buffer.from(text)
    lent.push(buffer)
    return buffer
  })
  for (const buffer of lent) buffer.fill(SPOILED)
  return result
}

/** Returns the text of bytes that came out, and overwrites all memory that they give access to. */
function spoil (bytes: Uint8Array | undefined): string | undefined {
  const found = text(bytes)
  if (bytes !== undefined) new Uint8Array(bytes.buffer).fill(SPOILED)
  return found
}

let nodes: LocalNodes

beforeAll(async () => { nodes = await LocalNodes.start(['a', 'b', 'c', 'outsider']) })
afterAll(async () => { await nodes?.[Symbol.asyncDispose]() })

const ROUTES = ['the leader', 'a follower', 'a client', 'clientFor'] as const
interface Group { readonly members: Cluster[], readonly routes: Record<typeof ROUTES[number], Cluster | Client> }

async function joinAll (namespace: string, options: (member: number) => JoinOptions): Promise<Cluster[]> {
  return await Promise.all(nodes.all.slice(0, 3).map(async (node, i) => await node.join(namespace, { ...OPTIONS, ...options(i) })))
}

async function routesTo (members: Cluster[]): Promise<Group> {
  const [{ namespace }] = members
  await Promise.all(members.map(async member => await member.barrier()))
  const leader = members.findIndex(member => member.isLeader())
  const outsider = nodes.all[3]
  const routes = {
    'the leader': members[leader],
    'a follower': members[(leader + 1) % 3],
    'a client': outsider.client(namespace),
    clientFor: nodes.all[leader].raft.clientFor(outsider.peerId, namespace)
  }
  return { members, routes }
}

describe('the bytes of the key-value store', () => {
  let group: Group
  beforeAll(async () => { group = await routesTo(await joinAll('/raft/bytes', () => ({}))) })

  /** Checks the state of each member. */
  async function expectEverywhere (key: string, value: string | undefined): Promise<void> {
    expect(await Promise.all(group.members.map(async member => await member.getText(key)))).toEqual([value, value, value])
  }

  describe.each(ROUTES.flatMap(route => [[route, route, false], [`a session of ${route}`, route, true]] as const))('on %s', (name, route, isSession) => {
    let kv: Cluster | Client | Session
    const [a, b, c, prefix] = ['a', 'b', 'c', ''].map(end => `${name}/${end}`)
    const recipe = name.replaceAll(' ', '-')
    beforeAll(async () => { kv = isSession ? await group.routes[route].session() : group.routes[route] })

    it('go into writes as copies', async () => {
      await Promise.all(lending(lend => [
        kv.set(lend(a), lend('1')),
        kv.batch([{ type: 'set', key: lend(b), value: lend('2') }]),
        kv.set(lend(`${c}1`), lend('gone'), { version: 0 }),
        kv.set(lend(`${c}2`), lend('gone'))
      ]))
      await Promise.all(lending(lend => [
        kv.txn({ compare: [{ key: lend(a), value: lend('1') }], then: [{ type: 'set', key: lend(c), value: lend('3') }] }),
        kv.delete(lend(`${c}1`)),
        kv.deleteRange({ prefix: lend(`${c}2`) })
      ]))
      await expect(lending(lend => kv.set(lend(a), 'x', { version: 0 }))).rejects.toThrow(a)
      await expect(lending(lend => kv.delete(lend(a), { version: 9 }))).rejects.toThrow(a)
      expect(await lending(lend => kv.keys({ prefix: lend(prefix) }))).toEqual([a, b, c])
      await Promise.all([expectEverywhere(a, '1'), expectEverywhere(b, '2'), expectEverywhere(c, '3')])
    })

    it('come out of reads as copies, also for reads that share a request', async () => {
      await kv.set(a, '1')
      expect(spoil(await lending(lend => kv.get(lend(a))))).toBe('1')
      expect((await Promise.all(lending(lend => [kv.get(lend(a)), kv.get(lend(a))]))).map(spoil)).toEqual(['1', '1'])
      const { row } = await kv.read(a, { consistency: 'bounded' })
      const { rows: [scanned] } = await lending(lend => kv.scan({ key: lend(a) }))
      const { results: [got] } = await kv.txn({ then: [{ type: 'get', key: a }] })
      for (const found of [row, scanned, got.type === 'get' ? got.row : undefined]) expect([spoil(found?.key), spoil(found?.value)]).toEqual([a, '1'])
      await expectEverywhere(a, '1')
    })

    it('do not steer a scan that goes on', async () => {
      await kv.batch([a, b, c].map(key => ({ type: 'set', key, value: '1' })))
      const keys: unknown[] = []
      for await (const { key } of lending(lend => kv.rows({ prefix: lend(prefix), limit: 1 }))) if (keys.push(spoil(key)) > 3) break
      expect(keys).toEqual([a, b, c])
    })

    it('reach each watch and each subscriber as copies', async () => {
      const watches = await Promise.all(lending(lend => [1, 2].map(async () => await kv.watch({ key: lend(a) }))))
      const subscriptions = await Promise.all([1, 2].map(async () => await kv.subscribe(recipe)))
      await Promise.all(lending(lend => [kv.set(a, 'watched'), kv.publish(recipe, lend('news'))]))
      for (const watch of watches) {
        const [{ key, row }] = await watch.nextBatch()
        expect([spoil(key), spoil(row?.value)]).toEqual([a, 'watched'])
        await watch[Symbol.asyncDispose]()
      }
      for (const subscription of subscriptions) {
        expect(spoil((await subscription.next()).value.data)).toBe('news')
        await subscription[Symbol.asyncDispose]()
      }
      await expectEverywhere(a, 'watched')
    })

    it('of configuration and of event logs are copies', async () => {
      const [config, log] = [kv.config(recipe), kv.eventLog(recipe)]
      const listeners = await Promise.all([log.listen(), log.listen()])
      await Promise.all(lending(lend => [config.create('k', lend('one')), log.append(lend('stored')), log.emit(lend('live'))]))
      await lending(lend => config.update('k', lend('two'), { expectedVersion: 1 }))
      for (const listener of listeners) {
        const messages = [(await listener.next()).value, (await listener.next()).value]
        expect(messages.map(message => spoil(message?.value)).sort()).toEqual(['live', 'stored'])
        await listener.return()
        expect(spoil((await config.get('k'))?.value)).toBe('two')
        expect((await config.history('k')).map(({ value }) => spoil(value))).toEqual(['two', 'one'])
        expect((await log.read()).map(({ value }) => spoil(value))).toEqual(['stored'])
      }
    })
  })

  describe.each(ROUTES)('on %s', route => {
    let kv: Cluster | Client
    const recipe = route.replaceAll(' ', '-')
    beforeAll(() => { kv = group.routes[route] })

    it('of queues are copies', async () => {
      const queue = kv.queue(recipe)
      await Promise.all(lending(lend => [queue.push(lend('job')), queue.push(lend('job'))]))
      expect((await queue.peek()).map(({ value }) => spoil(value))).toEqual(['job', 'job'])
      const items = await queue.pop({ limit: 2 })
      expect(items.map(({ value }) => spoil(value))).toEqual(['job', 'job'])
      await items[0].release()
      expect((await queue.peek()).map(({ value }) => text(value))).toEqual(['job'])
    })

    it('of cron jobs are copies', async () => {
      const job = { name: recipe, schedule: '0 0 1 1 *', delivery: 'at-most-once' } as const
      expect(spoil((await lending(lend => kv.cron.add({ ...job, data: lend('first') }))).data)).toBe('first')
      expect(spoil((await lending(lend => kv.cron.add({ ...job, data: lend('second') }, { ifExists: 'update' }))).data)).toBe('second')
      expect(spoil((await lending(lend => kv.cron.update(recipe, { data: lend('third') }))).data)).toBe('third')
      expect(text((await kv.cron.get(recipe))?.data)).toBe('third')
    })

    it('of elections and leases are copies', async () => {
      const election = kv.election(recipe)
      await using leadership = await lending(lend => election.campaign(lend('first')))
      const key = spoil(leadership.key)
      spoil(leadership.fence().key as Uint8Array)
      const { row } = await kv.read(leadership.key)
      const attached = async (): Promise<unknown[]> => (await kv.leases.timeToLive(row?.lease as number)).keys.map(spoil)
      expect([await attached(), await attached()]).toEqual([[key], [key]])
      expect(spoil((await election.leader())?.value)).toBe('first')
      const observer = election.observe()
      expect(spoil((await observer.next()).value.value)).toBe('first')
      // The same value is no change, so the observer must skip it.
      await leadership.proclaim('first')
      await lending(lend => leadership.proclaim(lend('second')))
      expect(text((await observer.next()).value.value)).toBe('second')
      await observer.return?.()
    })
  })

  it('are copied from a source of importEntries that reuses its buffers', async () => {
    const entries = async function * (): AsyncGenerator<{ key: Uint8Array, value: Uint8Array }> {
      const buffer = new Uint8Array(1)
      for (const letter of 'xy') yield { key: buffer.fill(letter.charCodeAt(0)), value: buffer }
    }
    await importEntries(group.routes['the leader'], entries())
    await Promise.all([expectEverywhere('x', 'x'), expectEverywhere('y', 'y')])
  })

  it('are copied while the group forms', async () => {
    const [first, ...others] = nodes.all.slice(0, 3)
    const forming = await first.join('/raft/bytes-forming', OPTIONS)
    expect(forming.state()).toBe('forming')
    const written = lending(lend => forming.set(lend('k'), lend('v')))
    await Promise.all([written, ...others.map(async node => await node.join('/raft/bytes-forming', OPTIONS))])
    expect(await forming.getText('k')).toBe('v')
  })
})

/** Keeps each command, and returns that very array as the result. */
class Echo implements StateMachine {
  commands: Uint8Array[] = []

  apply (commands: readonly Command[]): Uint8Array[] {
    const all = commands.map(({ data }) => data)
    this.commands.push(...all)
    return all
  }

  async * snapshot (): AsyncGenerator<Uint8Array> { yield utf8(JSON.stringify(this.commands.map(text))) }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    let json = ''
    for await (const piece of source) json += spoil(piece)
    this.commands = (JSON.parse(json) as string[]).map(utf8)
  }
}

describe("the bytes of a program's own state machine", () => {
  it('are copied while the group forms', async () => {
    const machines = [new Echo(), new Echo(), new Echo()]
    const join = async (i: number): Promise<Cluster> => await nodes.all[i].join('/raft/forming', { ...OPTIONS, machine: machines[i] })
    const first = await join(0)
    expect(first.state()).toBe('forming')
    const buffer = new Uint8Array(1)
    const applied = [1, 2, 3].map(async n => await first.apply(buffer.fill(n)))
    await Promise.all([join(1), join(2), ...applied])
    await first.barrier()
    expect(machines[0].commands.map(([n]) => n).sort()).toEqual([1, 2, 3])
  })

  it('stay the same on all members, whatever callers do with commands and results', async () => {
    const machines = [new Echo(), new Echo(), new Echo()]
    const { members, routes } = await routesTo(await joinAll('/raft/echo', i => ({ machine: machines[i] })))
    const away = members.findIndex(member => member !== routes['the leader'] && member !== routes['a follower'])
    await members[away].close()
    for (const route of ROUTES) expect(spoil((await lending(lend => routes[route].apply(lend(route)))).result)).toBe(route)
    // This member gets the commands from the leader's log.
    machines[away] = new Echo()
    members[away] = await nodes.all[away].join('/raft/echo', { ...OPTIONS, machine: machines[away] })
    await Promise.all(members.map(async member => await member.barrier()))
    for (const { commands } of machines) expect(commands.map(text)).toEqual(ROUTES)
  })

  it('are copies in command sessions, and a repeated command gets the result that was kept', async () => {
    const machines = [new Echo(), new Echo(), new Echo()]
    const { members, routes } = await routesTo(await joinAll('/raft/once', i => ({ machine: new ExactlyOnce(machines[i]) })))
    for (const route of ROUTES) {
      let isOpen = false
      const session = await openCommandSession({
        apply: async command => {
          if (isOpen) spoil((await routes[route].apply(command)).result)
          return await routes[route].apply(command)
        }
      })
      isOpen = true
      expect(spoil(await lending(lend => session.apply(lend(route))))).toBe(route)
    }
    await Promise.all(members.map(async member => await member.barrier()))
    for (const { commands } of machines) expect(commands.map(text)).toEqual(ROUTES)
  })
})

it('secrets, backups and the source of restoreGroup are copies', async () => {
  const secret = randomBytes(32)
  const wiping = async <T>(call: (secret: Uint8Array) => Promise<T>): Promise<T> => {
    const lent = Buffer.from(secret)
    const result = call(lent)
    lent.fill(0)
    return await result
  }
  const alone = { preset: 'local', bootstrap: { mode: 'expect', expect: 1 } } as const
  const cluster = await wiping(async encryptionKey => await nodes.all[0].join('/raft/sealed', { ...alone, encryptionKey }))
  const ring = await wiping(async lent => new KeyRing(lent))
  spoil(ring.current.idBytes)
  await using client = nodes.all[3].client('/raft/sealed', { encryptionKey: ring })
  await client.set('k', 'v')
  const file: number[] = []
  for await (const piece of cluster.backup()) {
    file.push(...piece)
    spoil(piece)
  }
  const source = async function * (): AsyncGenerator<Uint8Array> {
    const buffer = new Uint8Array(1)
    for (const byte of file) yield buffer.fill(byte)
  }
  const dataDir = join(nodes.directory, 'restored')
  await wiping(async encryptionKey => await restoreGroup(source(), { dataDir, namespace: '/raft/restored', encryptionKey }))
  const restored = await (await nodes.add('restored')).join('/raft/restored', { ...alone, encryptionKey: secret })
  expect(await restored.getText('k')).toBe('v')
})
