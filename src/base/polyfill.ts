// Adds a function that libp2p 3 calls, and that Deno lacks. Import this module before anything that imports libp2p.
import { BroadcastChannel as NodeBroadcastChannel } from 'node:worker_threads'

// libp2p's peer store opens a global BroadcastChannel and never closes it. Deno has `unref` only on its subclass in `node:worker_threads`,
// so the channel would keep the process alive.
if (typeof BroadcastChannel === 'function' && !('unref' in BroadcastChannel.prototype)) {
  Object.defineProperty(BroadcastChannel.prototype, 'unref', {
    configurable: true,
    writable: true,
    value: NodeBroadcastChannel.prototype.unref
  })
}
