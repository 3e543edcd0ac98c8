/** Collects the examples and the snippets of the docs that a release has in git. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filesOf } from '../docs/page-files.js'
import { root } from '../docs/program.js'
import { snippetsOf } from '../docs/snippets.js'
import type { Source } from '../docs/snippets.js'
import { extractCommit, listFiles } from './old-version.js'

export interface ReleasedSource extends Source {
  readonly kind: 'example' | 'snippet'
}

const FOLDERS = ['README.md', 'docs', 'examples']

/** The blocks of the API reference are signatures, and those of the internals are not for users. */
const LEFT_OUT = /^docs\/(reference\/api|internals)\//

/** Returns the sources of a release. Their paths are in a folder of the repository that does not exist, so that they find its dependencies. */
export async function readSources (commit: string): Promise<ReleasedSource[]> {
  const files = (await listFiles(commit, FOLDERS)).filter(file => /\.(ts|md)$/.test(file) && !LEFT_OUT.test(file))
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-released-sources-'))
  try {
    await extractCommit(commit, FOLDERS, directory)
    return (await Promise.all(files.map(async file => sourcesOf(commit, file, await readFile(join(directory, file), 'utf8'))))).flat()
  } finally {
    await rm(directory, { recursive: true })
  }
}

function sourcesOf (commit: string, file: string, text: string): ReleasedSource[] {
  const folder = `${root}test/compatibility/${commit}`
  if (file.endsWith('.ts')) return [{ kind: 'example', where: `${commit} ${file}`, path: `${folder}/${file}`, text }]
  // Other pages import the tutorial's modules, so these files keep their names, and all snippets share a folder.
  if (file === 'docs/tutorial.md') return [...filesOf(text)].map(([name, code]) => ({ kind: 'snippet', where: `${commit} ${name} of ${file}`, path: `${folder}/${name}`, text: code }))
  return snippetsOf(text).map(({ line, code }) => {
    // Other snippets import this one.
    const name = code.startsWith('// votes.mts') ? 'votes.mts' : `${file.replaceAll('/', '-')}-${line}.ts`
    return { kind: 'snippet', where: `${commit} ${file}:${line}`, path: `${folder}/${name}`, text: `${code}\nexport {}\n` }
  })
}
