/** Compiles the examples and the snippets of the docs of the last release against today's types. */
import { describe, expect, it } from 'vitest'
import { hasCommit, LAST_RELEASE } from '../../../test/compatibility/old-version.js'
import { readSources } from '../../../test/compatibility/released-sources.js'
import { program, root } from '../../../test/docs/program.js'
import { compileSnippets, errorsOf, textsOf } from '../../../test/docs/snippets.js'
import type { ReleasedSource } from '../../../test/compatibility/released-sources.js'

/**
 * The reason for each error, by the start of its message. A reason must be an upgrade step of the changelog, or a fault that the source had in
 * its own release.
 */
type Exceptions = Readonly<Record<string, string>>

const EXAMPLE_EXCEPTIONS: Exceptions = {}

const UNDECLARED = 'uses a name that it neither imports nor declares'

const SNIPPET_EXCEPTIONS: Exceptions = {
  "56d97544 docs/operating/pm2.md:9 + 8: Type 'string | undefined'": 'is JavaScript that indexes its own array, which the strictest settings refuse',
  "56d97544 docs/operating/pm2.md:9 + 11: Property 'code'": 'is JavaScript, and its release types that event with a plain Error too',
  "56d97544 examples/control-plane/README.md:14 + 1: Cannot find name 'Tenants'": UNDECLARED,
  "56d97544 examples/control-plane/README.md:14 + 2: Cannot find name 'Node'": UNDECLARED
}

/** Helia is too large for a dependency, so the packages of its snippet have the type `any` here. `helia.test.ts` installs them. */
const HELIA = ['helia', '@helia/*', '@libp2p/noise', '@libp2p/yamux'].map(name => `declare module '${name}'`).join('\n')

function expectOnly (errors: readonly string[], exceptions: Exceptions): void {
  const starts = Object.keys(exceptions)
  expect(errors.filter(error => !starts.some(start => error.startsWith(start)))).toEqual([])
  expect(starts.filter(start => !errors.some(error => error.startsWith(start))), 'exceptions that are not needed').toEqual([])
}

describe.skipIf(!await hasCommit(LAST_RELEASE))(`today's types, in a clone that has ${LAST_RELEASE},`, () => {
  async function read (wanted: ReleasedSource['kind']): Promise<ReleasedSource[]> {
    const sources = (await readSources(LAST_RELEASE)).filter(({ kind }) => kind === wanted)
    expect(sources.length).toBeGreaterThan(20)
    return sources
  }

  // Examples have the settings of tsconfig.json, and snippets the strictest ones, so they cannot share a program.
  it('compile the examples of that release', async () => {
    const examples = await read('example')
    expectOnly(errorsOf(program(textsOf(examples)), examples), EXAMPLE_EXCEPTIONS)
  })

  it('compile the snippets of that release', async () => {
    expectOnly(compileSnippets(await read('snippet'), { [`${root}test/docs/helia.d.ts`]: HELIA }), SNIPPET_EXCEPTIONS)
  })
})
