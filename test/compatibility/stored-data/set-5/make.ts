/** Writes the fixtures of command set 5: `make.js CHECKOUT`. See ../README.md. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { importBuilt } from '../../old-version.js'
import { writeInChild } from '../child.js'
import { DATA, FIXTURES, NAMESPACES, openFixture, openPool, startHost } from './node.js'
import { readIdentity, readLasting } from './read.js'
import { writeLasting, writeSoonDue } from './write.js'
import type { Fixture } from './node.js'
import type { Raftmesh } from '../../old-version.js'

/** Content of `data/FIXTURE.json`: what its own version reads from the fixture. */
export interface Expected {
  readonly lasting: object
  /** Only for a data directory. */
  readonly identity?: object
  readonly tenants?: readonly object[]
}

const [checkout, fixtureOfChild] = process.argv.slice(2)
if (checkout === undefined) throw new Error('Name a built checkout of the release that writes the fixtures')
const raftmesh = await importBuilt<Raftmesh>(resolve(checkout), 'index.js')

async function writeDirectory (fixture: string): Promise<void> {
  const host = await startHost(raftmesh, join(DATA, fixture), { mode: 'force' })
  await writeLasting(host)
  await writeSoonDue(host.timed)
  if (fixture === 'killed') process.kill(process.pid, 'SIGKILL')
  for (const name of NAMESPACES) await writeFile(join(DATA, `${name}.backup`), host[name].backup())
  await host.node.stop()
}

async function recordExpected (fixture: Fixture): Promise<void> {
  await using host = await openFixture(raftmesh, fixture)
  const lasting = await readLasting(host)
  const own = fixture === 'backup' ? {} : { identity: readIdentity(host), tenants: await (await openPool(host, { mode: 'join' })).list() }
  await writeFile(join(DATA, `${fixture}.json`), `${JSON.stringify({ lasting, ...own } satisfies Expected, undefined, 1)}\n`)
}

if (fixtureOfChild === undefined) {
  await rm(DATA, { recursive: true, force: true })
  await mkdir(DATA, { recursive: true })
  for (const fixture of FIXTURES) {
    if (fixture !== 'backup') await writeInChild(import.meta.url, [checkout, fixture], [join(DATA, fixture)])
    await recordExpected(fixture)
  }
} else await writeDirectory(fixtureOfChild)
