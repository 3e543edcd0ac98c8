/** Programs log public objects and pass their members as callbacks, which the types do not show. */
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, it } from 'vitest'
import { builtCheckout, hasCheckout, LAST_RELEASE, root } from '../../../test/compatibility/old-version.js'
import { readDeclared } from '../../../test/compatibility/public-objects/declared.js'
import { MADE_BY_OTHERS } from '../../../test/compatibility/public-objects/samples.js'
import type { Declared } from '../../../test/compatibility/public-objects/declared.js'
import type { Survey } from '../../../test/compatibility/public-objects/survey.js'

const PROGRAM = join(root, 'dist/test/compatibility/public-objects/survey.js')
/** Functions of the last release that are deleted or hidden on purpose. */
const REMOVED = /\b(bindPeerId|checkDirectory|derive|generateKey|getJson|length|onChange|once|setJson)\b/

async function surveyOf (checkout: string): Promise<Survey & { declared: Declared }> {
  const declared = readDeclared(checkout)
  const cwd = await mkdtemp(join(tmpdir(), 'raftmesh-objects-'))
  try {
    await writeFile(join(cwd, 'declared.json'), JSON.stringify(declared))
    await promisify(execFile)(process.execPath, [PROGRAM, checkout], { cwd, timeout: 300_000 })
    return { ...JSON.parse(await readFile(join(cwd, 'survey.json'), 'utf8')) as Survey, declared }
  } finally {
    await rm(cwd, { recursive: true, force: true })
  }
}

let today: Awaited<ReturnType<typeof surveyOf>>

beforeAll(async () => { today = await surveyOf(root) }, 360_000)

it('each public type with functions has a sample', () => {
  const { declared, types } = today
  const covered = new Set([...MADE_BY_OTHERS, ...types.flatMap(type => [type, ...declared[type].bases])])
  const withFunctions = Object.keys(declared).filter(type => Object.keys(declared[type].functions).length > 0 && !type.endsWith('Options'))
  expect(withFunctions.filter(type => !covered.has(type))).toEqual([])
})

it('each object, result and error can be printed and turned into JSON, and shows no secret', () => {
  expect(today.flaws).toEqual([])
})

it(`the objects can do everything that they could in ${LAST_RELEASE}`, async ({ skip }) => {
  if (!await hasCheckout(LAST_RELEASE)) skip(`This test needs git, and a clone that has ${LAST_RELEASE}`)
  const { abilities } = await surveyOf(await builtCheckout(LAST_RELEASE))
  expect(abilities).toEqual(expect.arrayContaining([
    'Lease from member of createNode: inspect works',
    'Lease from member of spawnNode: String works',
    'Config from client of createNode: JSON has project',
    'SpawnedNode from spawnNode: compact works unbound',
    "Cluster from member of createNode: set shows the program's line for a wrong argument 1"
  ]))
  const present = new Set(today.abilities)
  expect(abilities.filter(ability => !present.has(ability) && !REMOVED.test(ability))).toEqual([])
})
