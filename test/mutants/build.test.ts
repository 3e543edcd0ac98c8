/** A patch that uses a name which is gone only throws. Its test then fails, and seems to have caught the bug. */
import { readFileSync } from 'node:fs'
import ts from 'typescript'
import { expect, it } from 'vitest'
import { program, root } from '../docs/program.js'
import { mutants } from './index.js'
import { patched } from './mutant.js'
import type { Mutant } from './mutant.js'

/** TypeScript's errors for an unknown name or property, and for a wrong number of arguments. A bug may break the other rules of types. */
const OUTDATED = new Set([2304, 2339, 2551, 2552, 2554, 2662, 2663, 18004])

const broken = ['missing()', '[].missing()', 'isNaN()', '('].map((code, i): Mutant => ({
  name: `broken-${i}`, bug: code, file: 'src/raft/assert.ts', caughtBy: 'core',
  find: 'export class InvariantError', replace: `;${code};export class InvariantError`
}))

// Each patched file lies beside its original, so that one program checks them all.
const pathOf = ({ file, name }: Mutant): string => `${root}${file.replace(/ts$/, `${name}.ts`)}`
const compiled = program(Object.fromEntries([...mutants, ...broken].map(m => [pathOf(m), patched(readFileSync(root + m.file, 'utf8'), m)])))

function errorsOf (mutant: Mutant): string[] {
  const file = compiled.getSourceFile(pathOf(mutant))
  return [...compiled.getSyntacticDiagnostics(file), ...compiled.getSemanticDiagnostics(file).filter(({ code }) => OUTDATED.has(code))]
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'))
}

it.each(mutants)('$name builds', mutant => { expect(errorsOf(mutant)).toEqual([]) })

it.each(broken)('a patch with $bug does not build', mutant => { expect(errorsOf(mutant)).not.toEqual([]) })
