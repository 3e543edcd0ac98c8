/** A node that can also put load on its own handle, as a program does that embeds raftmesh. */
import { cluster, node, served } from '../../test/support/node-process.js'
import { measureLoad } from '../support/load.js'
import { watchLoopDelay } from '../support/loop-delay.js'
import { tuneIfAsked } from '../support/tuned.js'
import type { MemberMethods } from '../support/load-api.js'
import type { LoopDelay } from '../support/loop-delay.js'

await tuneIfAsked()

let url: string | undefined
let endLoopDelay: (() => LoopDelay) | undefined

const methods: MemberMethods = {
  measureMember: async ({ namespace, ...options }) => {
    const member = cluster(namespace)
    return await measureLoad([{
      put: async (key, value) => { await member.set(key, value) },
      get: async key => { if (await member.get(key) === undefined) throw new Error(`${key} was not found`) },
      close: async () => {}
    }], options)
  },
  // Imported late, so that the other parts measure the memory of a node without a gateway.
  serveHttp: async options =>
    url ??= (await (await import('raftmesh/gateway')).serveHttp(node(), { ...options, secret: false })).url,
  startLoopDelay: async () => { endLoopDelay = watchLoopDelay() },
  endLoopDelay: async () => {
    if (endLoopDelay === undefined) throw new Error('The event loop is not being watched: call startLoopDelay first')
    return endLoopDelay()
  }
}

Object.assign(served, methods)
