/** Lists the differences between helpers that do not change what an old test checks. */
import { createHash } from 'node:crypto'
import type { Tree } from './trees.js'

/** These helpers only prepare the machine, or find and install files. They make no call to a node and have no expectation, so any version will do. */
export const MACHINE_HELPERS = new RegExp(`^(${[
  '(test|examples)/support/program',
  'test/compatibility/old-version',
  'integration/support/(projects|browser|mesh/checkout)',
  'integration/faults/(namespace|namespace-network|shaping|shop/releases)',
  'bench/systems/redis-server'
].join('|')})\\.js$`)

/**
 * Versions of other helpers that a later version can replace, by the ids of their git blobs. `git diff OLDER NEWER` shows each change.
 * An entry is ignored if no tree has the newer blob any more.
 */
const REPLACED: ReadonlyArray<{ readonly older: string, readonly newer: string, readonly reason: string }> = [
  { older: '0e4b3fd4', newer: 'ee5248c1', reason: 'node-process.ts imports the package by its name' },
  { older: 'ee5248c1', newer: '62ed7283', reason: 'node-process.ts has one more method, and an optional name' },
  {
    older: '62ed7283',
    newer: '5396053f',
    reason: 'node-process.ts can spawn its node, and asks the node for its addresses. The files that run still ask `node.libp2p` at each start'
  },
  { older: '43354176', newer: '4b3b7387', reason: 'mesh.ts passes an optional name' },
  { older: 'a1a4013d', newer: '8c47d6b1', reason: 'cli-process.ts takes an optional user' },
  { older: 'e678e650', newer: '8f041bf8', reason: 'the wrapper of the internal store in test/storage/support.ts follows its interface' },
  { older: '84efa317', newer: '38d3adaa', reason: 'pool-nodes.ts takes an optional callback' },
  { older: '1efe58da', newer: '080d61ab', reason: 'routed-network.ts has one more kind of machine, and can run another checkout' }
]

const blobId = (text: string): string => createHash('sha1').update(`blob ${Buffer.byteLength(text)}\0${text}`).digest('hex').slice(0, 8)

/** Returns a function that gives a tree the latest helpers that can replace its own. It must get the trees from the newest to the oldest. */
export function helperReplacer (): (tree: Tree) => Tree {
  const latest = new Map<string, string>()
  return tree => new Map([...tree].map(([file, text]) => {
    if (!file.endsWith('.ts')) return [file, text]
    const id = blobId(text)
    const newer = REPLACED.find(({ older }) => older === id)?.newer
    const replacement = (newer === undefined ? undefined : latest.get(newer)) ?? text
    latest.set(id, replacement)
    return [file, replacement]
  }))
}
