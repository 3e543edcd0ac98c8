import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { mutants } from '../index.js'

/** The seed of a bug's suite, or the full name of a test in its test file. */
export type Catcher = number | string

/** The known catchers, by the name of the bug. */
export type Catchers = Readonly<Record<string, Catcher | undefined>>

const FILE = 'test/mutants/catchers.json'

export async function readCatchers (root: string): Promise<Catchers> {
  return JSON.parse(await readFile(join(root, FILE), 'utf8')) as Catchers
}

/** Writes the catchers in the order of the bugs, and drops those of bugs that no longer exist. */
export async function writeCatchers (root: string, catchers: Catchers): Promise<void> {
  await writeFile(join(root, FILE), `${JSON.stringify(catchers, mutants.map(({ name }) => name), 2)}\n`)
}
