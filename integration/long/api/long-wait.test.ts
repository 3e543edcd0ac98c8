import { expect, it, vi } from 'vitest'
import { KINDS } from '../../../test/docs/either-kind.js'
import { keepingWarnings, Nodes } from '../../kinds/kinds.js'

it.concurrent.each(KINDS)('a node of %s names the node whose lock it has waited for', async kind => {
  await using nodes = await Nodes.create()
  const lines: string[] = []
  const holder = await nodes.add(kind, 'a', { name: 'web-1' })
  const waiter = await nodes.add(kind, 'b', { name: 'web-2', logger: keepingWarnings(lines) })
  const [a, b] = await Promise.all([holder, waiter].map(async node => await node.join('/raft/shop', { bootstrap: { mode: 'expect', expect: 2 } })))
  const [held] = await Promise.all([a.lock('x'), b.lock('y')])
  const waiting = b.lock('x')
  const warning = await vi.waitUntil(() => lines.find(line => line.includes('has waited for a minute')), { timeout: 150_000 })
  expect(warning).toMatch(new RegExp(`web-1 \\(\\S*${holder.peerId.toString()}\\), holds it since .* holds the lock "y"`))
  await held.release()
  expect((await waiting).token).toBeGreaterThan(held.token)
}, 180_000)
