/** Writes the fixtures of command set 15: `make.js CHECKOUT`. See ../README.md. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { importBuilt } from '../../old-version.js'
import { writeInChild } from '../child.js'
import { joinShop } from '../set-14/node.js'
import { DATA, FIXTURES, readContent, startCopy } from './node.js'
import { writeAlone, writeSplit } from './write.js'
import type { Expected } from './node.js'
import type { Raftmesh } from '../../old-version.js'

const [checkout, fixtureOfChild] = process.argv.slice(2)
if (checkout === undefined) throw new Error('Name a built checkout of 0.8.0')
const raftmesh = await importBuilt<Raftmesh>(resolve(checkout), 'index.js')

async function writeAll (): Promise<void> {
  await rm(DATA, { recursive: true, force: true })
  await mkdir(DATA, { recursive: true })
  for (const fixture of ['stopped', 'killed', 'split']) await writeInChild(import.meta.url, [checkout, fixture], [join(DATA, fixture)])
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-stored-data-'))
  for (const fixture of FIXTURES) {
    await using node = await startCopy(raftmesh, fixture, join(directory, fixture))
    const expected: Expected = { writtenAt: Date.now(), content: await readContent(await joinShop(node, {})) }
    await writeFile(join(DATA, `${fixture}.json`), `${JSON.stringify(expected, undefined, 1)}\n`)
  }
  await rm(directory, { recursive: true })
}

if (fixtureOfChild === undefined) await writeAll()
else if (fixtureOfChild === 'split') await writeSplit(raftmesh)
else await writeAlone(raftmesh, fixtureOfChild)
