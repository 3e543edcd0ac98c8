// @module-tag release
import { setTimeout } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { DEFAULT_BOOTSTRAP_MS } from '../../src/api/options.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { keepingWarnings, Nodes, WAIT } from './kinds.js'

const NS = '/raft/shop'
/** The wait of the mode `auto`, and most of the two seconds by which a founding may be longer without a warning. */
const EXPECTED_MS = DEFAULT_BOOTSTRAP_MS + 1_500
const listen = ['/ip4/127.0.0.1/tcp/0']

describe.concurrent.each(KINDS)('a node of %s in the default mode', kind => {
  it('does not warn during a normal founding, and neither does its client', async () => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const founder = await nodes.add(kind, 'a', { listen, logger: keepingWarnings(lines) })
    const other = await nodes.add(kind, 'b', { logger: keepingWarnings(lines) })
    // A busy machine may take longer than expected, and a warning is right then.
    const overdue = setTimeout(EXPECTED_MS)
    const cluster = await founder.join(NS)
    const written = Promise.all([cluster.set('k', 'v'), other.client(NS).set('k', 'v')])
    await Promise.race([written, overdue])
    const early = [...lines]
    await written
    expect(early.filter(line => /formed|wait/.test(line))).toEqual([])
    expect(lines.filter(line => /No reachable peer/.test(line))).toEqual([])
  })

  it('warns if it waits for longer than its timeout', async () => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const gone = await nodes.add('createNode', 'gone', { listen })
    const bootstrap = gone.addresses()
    await gone.stop()
    const node = await nodes.add(kind, 'a', { bootstrap, logger: keepingWarnings(lines) })
    await node.join(NS, { bootstrap: { timeout: 1_000 } })
    await vi.waitUntil(() => lines.some(line => /has not formed yet.*reached 0 of 1 bootstrap addresses/.test(line)), WAIT)
  })
})
