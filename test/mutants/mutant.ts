import ts from 'typescript'

/** A bug that a consensus system has had, as a change at one place in the sources. */
export interface Mutant {
  /** Short name for `--only`. */
  readonly name: string
  /** Describes the bug in one sentence. */
  readonly bug: string
  readonly file: string
  /** Must occur exactly once in the file. White space does not count, and neither do the file's comments. */
  readonly find: string
  readonly replace: string
  /** The simulation suite that catches the bug, or the path of a test if no suite can. */
  readonly caughtBy: 'core' | 'reads' | 'offers' | 'operator' | 'nodes' | 'leases' | 'repeats' | 'streams' | 'results' | 'platform' | 'homes' | `test/${string}.test.ts`
  /** If the seed in catchers.json misses the bug, one of the seeds from 1 to this one must catch it. */
  readonly seeds?: number
}

/** The list is outdated, because the sources have changed. */
export class PatchError extends Error {
  override readonly name = 'PatchError'
}

export function patched (source: string, { name, file, find, replace }: Mutant): string {
  const { code, offsets } = codeOf(source)
  const wanted = find.replace(/\s/g, '')
  const matches = code.split(wanted).length - 1
  if (matches !== 1) throw new PatchError(`the mutant '${name}' does not fit ${file} any more: what it replaces is there ${matches} times, not once:\n${find}`)
  const at = code.indexOf(wanted)
  return `${source.slice(0, offsets[at])}${replace}${source.slice(offsets[at + wanted.length - 1] + 1)}`
}

/** Returns a source without white space and comments, and the offset of each remaining character in the source. */
function codeOf (source: string): { code: string, offsets: number[] } {
  const file = ts.createSourceFile('source.ts', source, { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone })
  const offsets: number[] = []
  const visit = (node: ts.Node): void => {
    if (!ts.isToken(node)) node.getChildren(file).forEach(visit)
    else for (let at = node.getStart(file); at < node.end; at++) if (source[at].trim() !== '') offsets.push(at)
  }
  visit(file)
  return { code: offsets.map(at => source[at]).join(''), offsets }
}

/** A bug in a list for one source file. */
export type InFile = Omit<Mutant, 'file'>

export const inFile = (file: string, mutants: readonly InFile[]): Mutant[] => mutants.map(mutant => ({ file, ...mutant }))
