// @module-tag release
/** Work in the background says why it waits. The cases run at the same time, because each takes over ten seconds. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, it, vi } from 'vitest'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'

const SHOP = '/raft/shop'
const PAIR = { bootstrap: { mode: 'expect', expect: 2 } } as const

const waits = (lines: readonly string[]): string[] => lines.filter(line => line.includes('cron workers and watches'))
const addressOf = (node: AnyNode): string => node.addresses()[0].toString().replace(/\/p2p\/.*/, '')
const closed = (error: Error): void => { if (error.name !== 'ClosedError') throw error }

describe.concurrent.each(KINDS)('with %s', kind => {
  it('clients of namespaces that do not exist give one warning', async ({ expect }) => {
    await using nodes = await Nodes.create()
    await (await nodes.add('createNode', 'member')).join(SHOP, ALONE)
    const lines: string[] = []
    const node = await nodes.add(kind, 'client', { logger: keepingWarnings(lines) })
    for (const name of ['/raft/shpo', '/raft/hsop']) node.client(name).queue('orders').consume(() => {}).catch(closed)
    node.client('/raft/sohp').cron.run('report', () => {}).catch(closed)
    await vi.waitFor(() => { expect(waits(lines)).not.toEqual([]) }, WAIT)
    await expect(node.client('/raft/shpo', { timeouts: { request: 2_000 } }).get('a')).rejects.toThrow()
    expect(waits(lines)).toEqual([expect.stringMatching(/A client of \/raft\/\w+ has waited .*No reachable peer serves/)])
  })

  it('an idle consumer of a client warns when its group is gone, and the logger hears when it is back', async ({ expect }) => {
    await using nodes = await Nodes.create()
    const member = await nodes.add('createNode', 'member')
    const address = addressOf(member)
    await (await member.join(SHOP, ALONE)).queue('orders').push('first')
    const lines: string[] = []
    const node = await nodes.add(kind, 'client', { logger: { ...keepingWarnings(lines), info: line => { lines.push(line) } } })
    const queue = node.client(SHOP).queue('orders')
    queue.consume(() => {}).catch(closed)
    await vi.waitFor(async () => { expect(await queue.counts()).toMatchObject({ ready: 0, taken: 0 }) }, WAIT)
    await member.stop()
    await vi.waitFor(() => { expect(waits(lines)).toHaveLength(1) }, WAIT)
    await (await nodes.add('createNode', 'member', { listen: [address], bootstrap: [] })).join(SHOP)
    await vi.waitFor(() => { expect(lines.join()).toContain('the group serves this client again') }, WAIT)
  })

  it('a member of a pair warns when the other has stopped, and that one learns that its data is gone', async ({ expect }) => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const [a, b] = [await nodes.add(kind, 'a', { logger: keepingWarnings(lines) }), await nodes.add('createNode', 'b')]
    const [shop] = await Promise.all([a.join(SHOP, PAIR), b.join(SHOP, PAIR)])
    await shop.set('a', '1')
    const address = addressOf(b)
    await b.stop()
    // On a busy machine, the node has warned of the slow founding, and gives no other such warning for a minute.
    const timeout = WAIT.timeout + 60_000
    await vi.waitFor(() => { expect(waits(lines)).toEqual([expect.stringContaining('Start the missing voters')]) }, { timeout })
    await rm(join(nodes.directory, 'b'), { recursive: true })
    const emptied = await (await nodes.add('createNode', 'b', { listen: [address], logger: keepingWarnings([]) })).join(SHOP, PAIR)
    const { message } = await emptied.set('a', '2').then(() => new Error('written'), (error: Error) => error)
    expect(message).toMatch(/the data of this node is gone.*docs\/operating\/lost-majority\.md/)
    expect(message.match(/gave up after|Start the missing/g)).toHaveLength(1)
  }, 240_000)
})
