/** Compiles the examples and the snippets of the docs of all releases against today's types. */
import { describe, expect, it } from 'vitest'
import { hasCommit, RELEASED_COMMITS } from '../../../test/compatibility/old-version.js'
import { readSources, withoutRepeats } from '../../../test/compatibility/released-sources.js'
import { STEP_IMPORTS, TYPE_STEPS } from '../../../test/compatibility/type-steps.js'
import { program, root } from '../../../test/docs/program.js'
import { compileSnippets, errorsOf, textsOf } from '../../../test/docs/snippets.js'

/**
 * The reason for each error, by the start of its message. A reason must be an upgrade step of the changelog, or a fault that the source had in
 * its own release. A source that several releases share goes by the first of them.
 */
type Exceptions = Readonly<Record<string, string>>

const INTERNAL = 'imports an internal module, which its release did not export'
const UNDECLARED = 'uses a name that it neither imports nor declares'
const UNCHECKED_INDEX = 'is JavaScript that indexes its own array, which the strictest settings refuse in every release'

const EXAMPLE_EXCEPTIONS: Exceptions = {
  "078fb78 examples/control-plane/main.ts + 2: Cannot find module '../../src/": INTERNAL,
  "078fb78 examples/game-events/main.ts + 2: Cannot find module '../../src/": INTERNAL,
  ...Object.fromEntries([3, 4, 7].map(line => [`078fb78 examples/cron/node-process.ts + ${line}: Cannot find module '../../src/`, INTERNAL])),
  '078fb78 examples/cron/node-process.ts + 76: Binding element': 'passes a callback to the internal class Cron'
}

const SNIPPET_EXCEPTIONS: Exceptions = {
  "078fb78 docs/operations.md:125 + 1: Cannot find name 'writeFile'": UNDECLARED,
  ...Object.fromEntries(['078fb78', '13e678f'].flatMap(commit => [
    [`${commit} examples/control-plane/README.md:12 + 1: Cannot find name 'Tenants'`, UNDECLARED],
    [`${commit} examples/control-plane/README.md:12 + 2: Cannot find name 'Node'`, UNDECLARED]
  ])),
  "078fb78 examples/control-plane/README.md:12 + 2: No value exists in scope for the shorthand property 'peers'": UNDECLARED,
  "b6c138e shop.mjs of docs/tutorial.md + 39: Argument of type 'string | undefined'": "is JavaScript, and Node's types say that request.url may be missing",
  'b6c138e main.mjs of docs/tutorial.md + 15: No overload': "is JavaScript, and gives Node's listen() a port as text",
  "b6c138e shop.test.mjs of docs/tutorial.md + 20: Object is possibly 'undefined'": UNCHECKED_INDEX,
  "afcfc12 docs/operations.md:295 + 8: Type 'string | undefined'": UNCHECKED_INDEX,
  "d09683c docs/operating/pm2.md:8 + 8: Type 'string | undefined'": UNCHECKED_INDEX,
  "d09683c docs/operating/pm2.md:8 + 11: Property 'code'": 'is JavaScript, and its release types that event with a plain Error too'
}

/** Helia is too large for a dependency, so the packages of its snippet have the type `any` here. `helia.test.ts` installs them. */
const HELIA = ['helia', '@helia/*', '@libp2p/noise', '@libp2p/yamux'].map(name => `declare module '${name}'`).join('\n')

function expectOnly (errors: readonly string[], exceptions: Exceptions): void {
  const starts = Object.keys(exceptions)
  expect(errors.filter(error => !starts.some(start => error.startsWith(start)))).toEqual([])
  expect(starts.filter(start => !errors.some(error => error.startsWith(start))), 'exceptions that are not needed').toEqual([])
}

describe("today's types", async () => {
  if ((await Promise.all(RELEASED_COMMITS.map(hasCommit))).includes(false)) {
    it.skip('need git, and a clone that has all releases')
    return
  }
  const releases = await Promise.all(RELEASED_COMMITS.map(readSources))
  const [examples, snippets] = ['example', 'snippet'].map(wanted => releases.flat().filter(({ kind }) => kind === wanted))

  it('meet examples and snippets of each release', () => {
    for (const sources of releases) for (const wanted of ['example', 'snippet']) expect(sources.filter(({ kind }) => kind === wanted).length).toBeGreaterThan(20)
  })

  // Examples have the settings of tsconfig.json, and snippets the strictest ones, so they cannot share a program.
  it('compile the examples of all releases', () => {
    expectOnly(errorsOf(program(textsOf(examples)), withoutRepeats(examples)), EXAMPLE_EXCEPTIONS)
  })

  it('compile the snippets of all releases', () => {
    expectOnly(compileSnippets(withoutRepeats(snippets), { ...textsOf(snippets), [`${root}test/docs/helia.d.ts`]: HELIA }), SNIPPET_EXCEPTIONS)
  })
})

it('compiles the programs of b6c138e after their upgrade steps, and the programs of afcfc12 that make those steps necessary', () => {
  const sources = Object.entries(TYPE_STEPS).flatMap(([name, step], i) => (['before', 'after', 'newer'] as const).map(version => {
    return { where: `${name}, ${version}`, path: `${root}test/docs/step-${i}-${version}.ts`, text: `${STEP_IMPORTS}export default ${step[version]}\n` }
  }))
  expectOnly(compileSnippets(sources), Object.fromEntries(Object.keys(TYPE_STEPS).map(name => [`${name}, before + 4:`, 'has an upgrade step in 0.3.0'])))
})
