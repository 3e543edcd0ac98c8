/** Collects the examples and the snippets of the docs that releases have in git. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, posix } from 'node:path'
import ts from 'typescript'
import { filesOf } from '../docs/page-files.js'
import { root } from '../docs/program.js'
import { snippetsOf } from '../docs/snippets.js'
import type { Source } from '../docs/snippets.js'
import { extractCommit, listFiles } from './old-version.js'

export interface ReleasedSource extends Source {
  readonly kind: 'example' | 'snippet'
}

const FOLDERS = ['README.md', 'docs', 'examples']

/** The blocks of the API reference are signatures, not programs. */
const REFERENCE = 'docs/reference/api/'

/** Returns the sources of a release. Their paths are in a folder of the repository that does not exist, so that they find its dependencies. */
export async function readSources (commit: string): Promise<ReleasedSource[]> {
  const files = (await listFiles(commit, FOLDERS)).filter(file => /\.(ts|md)$/.test(file) && !file.startsWith(REFERENCE))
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
  // The first release imported the package by its path.
  if (file.endsWith('.ts')) return [{ kind: 'example', where: `${commit} ${file}`, path: `${folder}/${file}`, text: text.replaceAll("'../../src/index.js'", "'raftmesh'") }]
  // Other pages import the tutorial's modules, so these files keep their names, and all snippets share a folder.
  if (file === 'docs/tutorial.md') return [...filesOf(text)].map(([name, code]) => ({ kind: 'snippet', where: `${commit} ${name} of ${file}`, path: `${folder}/${name}`, text: code }))
  return snippetsOf(text).map(({ line, code }) => {
    // Other snippets import this one.
    const name = code.startsWith('// votes.mts') ? 'votes.mts' : `${file.replaceAll('/', '-')}-${line}.ts`
    return { kind: 'snippet', where: `${commit} ${file}:${line}`, path: `${folder}/${name}`, text: `${code}\nexport {}\n` }
  })
}

/** Leaves out each source that equals an earlier one, together with all the sources that it imports. */
export function withoutRepeats<Each extends Source> (sources: readonly Each[]): Each[] {
  const withoutEnding = (path: string): string => path.replace(/\.m?[jt]s$/, '')
  const byModule = new Map(sources.map(source => [withoutEnding(source.path), source]))
  const imports = new Map(sources.map(source => [source, ts.preProcessFile(source.text).importedFiles.flatMap(({ fileName }) => {
    return fileName.startsWith('.') ? byModule.get(withoutEnding(posix.join(posix.dirname(source.path), fileName))) ?? [] : []
  })]))
  const seen = new Set<string>()
  return sources.filter(source => {
    const reached = new Set([source])
    for (const each of reached) for (const imported of imports.get(each) ?? []) reached.add(imported)
    const key = JSON.stringify([posix.extname(source.path), ...[...reached].map(({ text }) => text)])
    return !seen.has(key) && seen.add(key)
  })
}
