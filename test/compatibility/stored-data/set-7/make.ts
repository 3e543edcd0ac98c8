/** Writes the fixtures of command set 7: `make.js CHECKOUT`. See ../README.md. */
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { importBuilt } from '../../old-version.js'
import { writeInChild } from '../child.js'
import { DATA, FIXTURES, openFixture, startHost } from './node.js'
import { readBackups, readContent, readIdentity } from './read.js'
import { writeAll } from './write.js'
import type { Fixture } from './node.js'
import type { Raftmesh } from '../../old-version.js'

/** Content of `data/FIXTURE.json`: what its own version reads from the fixture. */
export interface Expected {
  readonly content: object
  /** Only for a data directory. */
  readonly identity?: object
  /** Only for the place. */
  readonly backups?: object
}

const [checkout, fixtureOfChild] = process.argv.slice(2)
if (checkout === undefined) throw new Error('Name a built checkout of the release that writes the fixtures')
const raftmesh = await importBuilt<Raftmesh>(resolve(checkout), 'index.js')

async function writeDirectory (fixture: string): Promise<void> {
  // A node stores the path of its last backup, which must not point into the fixtures.
  const place = fixture === 'killed' ? undefined : await mkdtemp(join(tmpdir(), 'raftmesh-place-'))
  const host = await startHost(raftmesh, { dataDir: join(DATA, fixture), place, founds: ['jobs', 'pool'] })
  await writeAll(host)
  if (place === undefined) process.kill(process.pid, 'SIGKILL')
  else {
    await host.node.stop()
    await cp(place, join(DATA, 'place'), { recursive: true })
    await rm(place, { recursive: true })
  }
}

async function recordExpected (fixture: Fixture): Promise<void> {
  await using host = await openFixture(raftmesh, fixture)
  const content = await readContent(host)
  const own = fixture === 'place' ? { backups: await readBackups(raftmesh) } : { identity: await readIdentity(host) }
  await writeFile(join(DATA, `${fixture}.json`), `${JSON.stringify({ content, ...own } satisfies Expected, undefined, 1)}\n`)
}

if (fixtureOfChild === undefined) {
  await rm(DATA, { recursive: true, force: true })
  await mkdir(DATA, { recursive: true })
  for (const fixture of FIXTURES) {
    if (fixture !== 'place') await writeInChild(import.meta.url, [checkout, fixture], [join(DATA, fixture)])
    await recordExpected(fixture)
  }
} else await writeDirectory(fixtureOfChild)
