// Adds functions that raftmesh and libp2p 3 call, and that some runtimes lack.
// Import this module before anything that imports libp2p. A runtime that has a function keeps its own.
import { BroadcastChannel as NodeBroadcastChannel } from 'node:worker_threads'

// Node 20 lacks this one.
if (typeof Promise.withResolvers !== 'function') {
  Object.defineProperty(Promise, 'withResolvers', {
    configurable: true,
    writable: true,
    value: function withResolvers<T> (this: PromiseConstructor): PromiseWithResolvers<T> {
      let resolve!: PromiseWithResolvers<T>['resolve']
      let reject!: PromiseWithResolvers<T>['reject']
      const promise = new this<T>((res, rej) => { resolve = res; reject = rej })
      return { promise, resolve, reject }
    }
  })
}

// libp2p's peer store opens a global BroadcastChannel and never closes it. Deno has `unref` only on its subclass in `node:worker_threads`,
// so the channel would keep the process alive.
if (typeof BroadcastChannel === 'function' && !('unref' in BroadcastChannel.prototype)) {
  Object.defineProperty(BroadcastChannel.prototype, 'unref', {
    configurable: true,
    writable: true,
    value: NodeBroadcastChannel.prototype.unref
  })
}
