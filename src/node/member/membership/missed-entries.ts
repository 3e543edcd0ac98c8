import { entryQuorum } from '../../../formation/index.js'
import type { NodeContext } from '../../../member/context/node-context.js'

type Node = Pick<NodeContext, 'bootstrap' | 'entryPoints' | 'isStopping' | 'self' | 'silences' | 'warn'>

/** Warns of the bootstrap addresses whose nodes were not among the `answerers` of a founding. Never rejects. */
export async function warnOfMissedEntries (node: Node, namespace: string, answerers: readonly string[]): Promise<void> {
  const entries = node.entryPoints?.() ?? []
  const missingOf = (present: typeof entries): readonly string[] =>
    entryQuorum(node.self.toString(), present, peer => answerers.includes(peer)).missing
  const before = missingOf(entries)
  const news = node.silences.takeUnreported(before)
  if (news.length === 0) return
  // A node that has started last connects to this one while the dial of its address still backs off.
  const hasStranger = answerers.some(peer => !entries.some(entry => entry.peer === peer))
  if (hasStranger) await node.bootstrap?.()?.identify()
  if (node.isStopping()) return
  const missed = missingOf(node.entryPoints?.() ?? []).filter(address => news.includes(address) || !before.includes(address))
  if (missed.length === 0) return
  node.warn(`This node founds a group of ${namespace} without an answer from the bootstrap address ${missed.join(', ')}. ` +
    'Its search has missed any group that only that node knows: start it, or remove its address. ' +
    'Later foundings do not repeat this warning', 'dht')
}
