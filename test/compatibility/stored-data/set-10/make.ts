/** Writes the fixtures of command set 10: `make.js CHECKOUT`. See ../README.md. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { importBuilt } from '../../old-version.js'
import { writeInChild } from '../child.js'
import { startNode } from '../nodes.js'
import { backupPath, DATA, FIXTURES, joinAll, NAMESPACES, openFixture, readContent } from './node.js'
import { writeContent } from './write.js'
import type { Raftmesh } from '../../old-version.js'

const [checkout, fixtureOfChild] = process.argv.slice(2)
if (checkout === undefined) throw new Error('Name a built checkout of the release that writes the fixtures')
const raftmesh = await importBuilt<Raftmesh>(resolve(checkout), 'index.js')

async function writeDirectory (fixture: string): Promise<void> {
  const node = await startNode(raftmesh, join(DATA, fixture))
  const host = await joinAll(raftmesh, node, 'force')
  await writeContent(raftmesh, host)
  if (fixture === 'killed') process.kill(process.pid, 'SIGKILL')
  for (const name of NAMESPACES) await writeFile(backupPath(DATA, name), host.clusters[name].backup())
  await node.stop()
}

if (fixtureOfChild === undefined) {
  await rm(DATA, { recursive: true, force: true })
  await mkdir(join(DATA, 'backups'), { recursive: true })
  for (const fixture of FIXTURES) {
    if (fixture !== 'backups') await writeInChild(import.meta.url, [checkout, fixture], [join(DATA, fixture)])
    await using opened = await openFixture(raftmesh, DATA, fixture)
    const content = await readContent(await joinAll(raftmesh, opened.node, 'join'))
    await writeFile(join(DATA, `${fixture}.json`), `${JSON.stringify(content, undefined, 1)}\n`)
  }
} else await writeDirectory(fixtureOfChild)
