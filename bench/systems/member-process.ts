/** A node that can also put load on its own handle, as a program does that embeds raftmesh. */
import { cluster, served } from '../../test/support/node-process.js'
import { tuneHeap } from '../../src/cli/tune-heap.js'
import { measureLoad } from '../support/load.js'
import type { MemberMethods } from '../support/load-api.js'

if (process.env.BENCH_TUNED !== undefined) tuneHeap()

const methods: MemberMethods = {
  measureMember: async ({ namespace, ...options }) => {
    const member = cluster(namespace)
    return await measureLoad({
      put: async (key, value) => { await member.set(key, value) },
      get: async key => { if (await member.get(key) === undefined) throw new Error(`${key} was not found`) },
      close: async () => {}
    }, options)
  }
}

Object.assign(served, methods)
