/** Generates the load on locks or queues for one system in a separate process. It imports only the client of that system. */
import { serve } from '../../test/support/rpc.js'
import { measureJobs } from './job-load.js'
import type { RecipeMethods } from './recipe-api.js'

const methods: RecipeMethods = {
  locks: async ({ target, ...load }) => await (await import('../systems/raftmesh-recipes.js')).measureLocks(target, load),
  jobs: async ({ target, ...load }) => await measureJobs(async worker => target.system === 'bullmq'
    ? await (await import('../systems/bullmq-queue.js')).openBullmq(target.port, worker)
    : await (await import('../systems/raftmesh-recipes.js')).openQueue(target, worker), load)
}

serve({ ...methods })
