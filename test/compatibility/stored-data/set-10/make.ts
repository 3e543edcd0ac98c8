/** Writes the fixtures of command set 10: `make.js CHECKOUT`. See ../README.md. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { importBuilt } from '../../old-version.js'
import { writeInChild } from '../child.js'
import { backupPath, DATA, FIXTURES, joinAll, NAMESPACES, openFixture, readContent, startNode } from './node.js'
import type { Cluster } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

const [checkout, fixtureOfChild] = process.argv.slice(2)
if (checkout === undefined) throw new Error('Name a built checkout of the release that writes the fixtures')
const raftmesh = await importBuilt<Raftmesh>(resolve(checkout), 'index.js')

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

async function writeDirectory (fixture: string): Promise<void> {
  const node = await startNode(raftmesh, join(DATA, fixture))
  const { clusters } = await joinAll(raftmesh, node, 'force')
  await clusters.bare.apply(Buffer.from('without a session'))
  await (await raftmesh.openCommandSession(clusters.wrapped)).apply(Buffer.from('in a session'))
  await writeQueues(clusters.jobs)
  if (fixture === 'killed') process.kill(process.pid, 'SIGKILL')
  for (const name of NAMESPACES) await writeFile(backupPath(name), clusters[name].backup())
  await node.stop()
}

if (fixtureOfChild === undefined) {
  await rm(DATA, { recursive: true, force: true })
  await mkdir(join(DATA, 'backups'), { recursive: true })
  for (const fixture of FIXTURES) {
    if (fixture !== 'backups') await writeInChild(import.meta.url, [checkout, fixture], [join(DATA, fixture)])
    await using opened = await openFixture(raftmesh, fixture)
    const content = await readContent(await joinAll(raftmesh, opened.node, 'join'))
    await writeFile(join(DATA, `${fixture}.json`), `${JSON.stringify(content, undefined, 1)}\n`)
  }
} else await writeDirectory(fixtureOfChild)
