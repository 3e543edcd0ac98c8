import type { Host } from './node.js'
import type { Cluster } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

/** A real stack would name the folders of whoever writes the fixtures. */
const failure = (message: string): Error => Object.assign(new Error(message), { stack: `Error: ${message}\n    at render (report.js:1:1)` })

/** Leaves a deleted queue of five items, and a queue with a finished item that has failed once, a dead letter, and items that wait. */
async function writeQueues (jobs: Cluster): Promise<void> {
  const queue = jobs.queue('reports')
  await queue.configure({ keep: { count: 10, age: '365d' } })
  await queue.push('done', { id: 'done' })
  await (await queue.pop())[0].fail(failure('the printer is busy'), { delay: 0 })
  await (await queue.pop({ wait: '1m' }))[0].ack({ result: '12 pages' })
  await queue.push('dead', { id: 'dead' })
  await (await queue.pop())[0].fail(failure('no such month'), { final: true })
  await queue.push('ready', { id: 'ready' })
  await queue.push('delayed', { id: 'delayed', delay: '3650d' })

  await jobs.queue('deleted').pushMany(['a', 'b', 'c', 'd', 'e'].map(value => ({ value })))
  await jobs.queue('deleted').delete()
}

export async function writeContent (raftmesh: Raftmesh, { clusters }: Host): Promise<void> {
  await clusters.bare.apply(Buffer.from('without a session'))
  await (await raftmesh.openCommandSession(clusters.wrapped)).apply(Buffer.from('in a session'))
  await writeQueues(clusters.jobs)
}
