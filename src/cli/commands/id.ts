import { StoreInUseError } from '../../errors.js'
import { readPeerId } from '../../offline/node-identity.js'
import { LocalNode } from '../local-node.js'

/** Returns the peer id of the node that uses a data directory, whether it is running or not. */
export async function peerIdOf (dataDir: string): Promise<string> {
  try {
    return await readPeerId(dataDir)
  } catch (error) {
    if (!(error instanceof StoreInUseError)) throw error
    await using node = await LocalNode.connect(dataDir)
    return node.peerId.toString()
  }
}
