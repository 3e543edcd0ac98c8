import { measure } from '../support/measure.js'
import { RaftmeshDriver } from './raftmesh-driver.js'
import type { Client } from '../../src/index.js'
import type { JobQueue, WorkerOptions } from '../support/job-load.js'
import type { RaftmeshTarget } from './driver.js'
import type { LockLoad } from '../support/recipe-api.js'

/** Clients stay open between measurements. Each has a node of its own. */
const clients: Client[] = []

async function openClients (target: RaftmeshTarget, count: number): Promise<Client[]> {
  while (clients.length < count) clients.push((await RaftmeshDriver.open(target)).client)
  return clients.slice(0, count)
}

/** Returns how often a lock is acquired and released per second. */
export async function measureLocks (target: RaftmeshTarget, { contended, ...options }: LockLoad): Promise<number> {
  const opened = await openClients(target, contended ? options.concurrency : 1)
  const { perSecond, errors } = await measure(async (_, worker) => {
    const lock = await (contended ? opened[worker].lock('bench') : opened[0].lock(`bench-${worker}`))
    await lock.release()
  }, options)
  if (Object.keys(errors).length > 0) throw new Error(`Locks failed during the measurement: ${JSON.stringify(errors)}`)
  return perSecond
}

export async function openQueue (target: RaftmeshTarget, { concurrency, onJob, onError }: WorkerOptions): Promise<JobQueue> {
  const [client] = await openClients(target, 1)
  const queue = client.queue('bench')
  const stop = new AbortController()
  const consuming = queue.consume(onJob, { concurrency, signal: stop.signal }).catch(onError)
  return {
    push: async value => await queue.push(value),
    unfinished: async () => {
      const { ready, taken } = await queue.counts()
      return ready + taken
    },
    [Symbol.asyncDispose]: async () => {
      stop.abort()
      await consuming
    }
  }
}
