import { Queue, Worker } from 'bullmq'
import type { JobQueue, WorkerOptions } from '../support/job-load.js'

/**
 * Opens a queue of BullMQ with a worker. Like raftmesh, it deletes a job that is done. The worker calls `onDone` when Redis has confirmed
 * that a job is done.
 */
export async function openBullmq (
  port: number, { concurrency, onJob, onError, onDone }: WorkerOptions & { readonly onDone?: (value: string) => void }
): Promise<JobQueue> {
  const connection = { host: '127.0.0.1', port }
  const queue = new Queue('bench', { connection, defaultJobOptions: { removeOnComplete: true } }).on('error', onError)
  const worker = new Worker<string>('bench', async () => { onJob() }, { connection, concurrency }).on('error', onError)
  if (onDone !== undefined) worker.on('completed', job => { onDone(job.data) })
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()])
  return {
    push: async value => await queue.add('job', value),
    unfinished: async () => await queue.getJobCountByTypes('waiting', 'active'),
    [Symbol.asyncDispose]: async () => {
      await worker.close()
      await queue.close()
    }
  }
}
