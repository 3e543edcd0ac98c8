import { StoreInUseError } from '../../errors.js'
import { dataDirOf } from '../data-dir.js'
import { toJson } from '../output.js'
import { stopped } from '../shared-options.js'
import type { Command, Parsed, RunContext } from '../command.js'

async function printPeerId (parsed: Parsed, { output }: RunContext): Promise<number> {
  const peer = await peerIdOf(await dataDirOf(parsed))
  output.out(parsed.flag('json') ? toJson({ peer }) : peer)
  return 0
}

/** Returns the peer id of the node that uses a data directory, whether it is running or not. */
async function peerIdOf (dataDir: string): Promise<string> {
  const { readPeerId } = await import('../../recovery/offline/node-identity.js')
  try {
    return await readPeerId(dataDir)
  } catch (error) {
    if (!(error instanceof StoreInUseError)) throw error
    const { LocalNode } = await import('../local-node.js')
    await using node = await LocalNode.connect(dataDir)
    return node.peerId.toString()
  }
}

export const idCommands = {
  id: {
    positionals: [],
    summary: 'print the peer id of a node, also before its first start',
    options: { data: stopped.data, json: stopped.json },
    run: printPeerId
  }
} as const satisfies Record<string, Command>
