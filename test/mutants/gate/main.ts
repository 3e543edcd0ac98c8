import '../../../src/base/polyfill.js'
import { readFile, writeFile } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { count, UsageError } from '../../simulation/runner/arguments.js'
import { onInterrupt } from '../../simulation/runner/interrupt.js'
import { duration } from '../../simulation/runner/totals.js'
import { mutants } from '../index.js'
import { PatchError } from '../mutant.js'
import type { Mutant } from '../mutant.js'
import { readCatchers, writeCatchers } from './catchers.js'
import type { Catcher } from './catchers.js'
import { hunt } from './hunt.js'
import type { Outcome } from './hunt.js'
import { MutatedTree } from './mutated-tree.js'
import { Baseline, Slot } from './slot.js'
import { withTable } from './table.js'

const USAGE = `npm run test:mutants -- [options]
  --only NAME  only this bug; may be given again
  --sample     only the first bug of each suite, and the first that a test catches
  --jobs J     at a time (2), at most one for each core
  --write      record the catchers in test/mutants/catchers.json and README.md`

/** The root of the repository, seen from dist/test/mutants/gate. */
const ROOT = fileURLToPath(new URL('../../../../', import.meta.url))

const print = (line: string): void => { process.stdout.write(`${line}\n`) }

interface Options { readonly chosen: readonly Mutant[], readonly jobs: number, readonly write: boolean }

function parseOptions (args: readonly string[]): Options {
  let values
  try {
    values = parseArgs({
      args: [...args],
      options: { only: { type: 'string', multiple: true }, sample: { type: 'boolean' }, jobs: { type: 'string' }, write: { type: 'boolean' } }
    }).values
  } catch (error) {
    throw new UsageError((error as Error).message)
  }
  const { only, sample, jobs, write } = values
  const unknown = only?.find(name => !mutants.some(m => m.name === name))
  if (unknown !== undefined) throw new UsageError(`there is no mutant '${unknown}': choose from\n  ${mutants.map(m => m.name).join('\n  ')}`)
  const named = mutants.filter(m => only?.includes(m.name) ?? true)
  return { chosen: sample === true ? sampleOf(named) : named, jobs: Math.min(count('--jobs', jobs, 2, 1), availableParallelism()), write: write === true }
}

/** Each suite loads other modules, so these bugs show that the copy of the sources is complete. */
function sampleOf (all: readonly Mutant[]): Mutant[] {
  const kinds = all.map(({ caughtBy }) => caughtBy.endsWith('.test.ts') ? 'test' : caughtBy)
  return all.filter((_, i) => kinds.indexOf(kinds[i]) === i)
}

/** Runs the chosen bugs. Returns the exit code. */
async function run ({ chosen, jobs, write }: Options): Promise<number> {
  const beganAt = performance.now()
  const known = await readCatchers(ROOT)
  const baseline = new Baseline(file => chosen.filter(m => m.caughtBy === file).map(m => known[m.name]).filter(name => typeof name === 'string'))
  const slots = await Promise.all(Array.from({ length: jobs }, async (_, i) => new Slot(ROOT, await MutatedTree.create(ROOT, i), baseline)))
  // A bug can keep a worker in an endless loop, where it would not notice that this process is gone.
  process.on('exit', () => { for (const slot of slots) slot.end() })
  onInterrupt(code => process.exit(code))

  const outcomes = new Map<Mutant, Outcome>()
  const left = [...chosen]
  await Promise.all(slots.map(async slot => {
    for (let mutant = left.shift(); mutant !== undefined; mutant = left.shift()) outcomes.set(mutant, await judge(mutant, known[mutant.name], slot))
    slot.end()
  }))

  const found = new Map([...outcomes].flatMap(([{ name }, outcome]) => outcome.result === 'caught' ? [[name, outcome.catcher] as const] : []))
  const failed = chosen.filter(({ name }) => !found.has(name))
  print(`\n${found.size} of ${chosen.length} bugs caught, ${duration(performance.now() - beganAt)}`)
  for (const { name, bug } of failed) print(`\n  not caught: ${name}: ${bug}\n  ${commandFor([name])}`)
  const moved = [...found].filter(([name, catcher]) => catcher !== known[name]).map(([name]) => name)
  if (write) {
    await writeCatchers(ROOT, { ...known, ...Object.fromEntries(found) })
    await writeTable(new Map([...outcomes].filter(([{ name }]) => found.has(name))))
  } else if (moved.length > 0) {
    print(`\nTo record the new catchers and save their search, run: ${commandFor(moved)} --write`)
  }
  return failed.length > 0 ? 1 : 0
}

function commandFor (names: readonly string[]): string { return `npm run test:mutants -- ${names.map(name => `--only ${name}`).join(' ')}` }

async function judge (mutant: Mutant, known: Catcher | undefined, slot: Slot): Promise<Outcome> {
  const beganAt = performance.now()
  const outcome = await hunt(mutant, known, slot).catch((error: unknown): Outcome => {
    if (!(error instanceof PatchError)) throw error
    return { result: 'invalid', detail: error.message }
  })
  const seconds = `${((performance.now() - beganAt) / 1000).toFixed(1)} s`
  if (outcome.result !== 'caught') {
    print(`${outcome.result.toUpperCase()} ${mutant.name}: ${outcome.detail}, ${seconds}`)
  } else {
    const { by, catcher } = outcome
    print(`caught ${mutant.name}: by ${by}, ${typeof catcher === 'number' ? `seed ${catcher}` : `"${catcher}"`}${catcher === known ? '' : ' (a new catcher)'}, ${seconds}`)
  }
  return outcome
}

async function writeTable (outcomes: ReadonlyMap<Mutant, Outcome>): Promise<void> {
  const file = join(ROOT, 'test/mutants/README.md')
  await writeFile(file, withTable(await readFile(file, 'utf8'), outcomes))
  print(`the results are in ${file}`)
}

try {
  process.exitCode = await run(parseOptions(process.argv.slice(2)))
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  process.stderr.write(`${error.message}\n\n${USAGE}\n`)
  process.exitCode = 2
}
