/**
 * Finds the files on which the result of a job depends.
 *
 * Every file counts for every job, except pages and the code of tests. Those count if the job reaches them from its entries, by an import or
 * by a path in a string. A doubtful word counts as a path, which at worst repeats a job.
 */
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import type { Job } from './job.js'

const COUNTS_IF_REACHED = /\.md$|^(test|integration|bench|demo)\/.*\.ts$|^\.github\//
/** The code that may read such files. The product names pages only in its messages. */
const READER = /^(?!src\/).*\.([cm]?[jt]s|go|sh)$/
/** These name folders only to find the tests and programs of all jobs. */
const FINDERS = ['vitest.config.ts', 'integration/support/bundle.ts']
/** It decides which jobs there are, but not what one of them does. */
const LISTS = 'integration/support/test-lists.ts'

const hash = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex')

export class Inputs {
  readonly #tree: ReadonlyMap<string, Buffer>
  readonly #hashes: ReadonlyMap<string, string>
  readonly #reachable: readonly string[]
  readonly #named = new Map<string, readonly string[]>()
  readonly #matches = new Map<string, readonly string[]>()

  /** `tree` has the content of each file by its path. */
  constructor (tree: ReadonlyMap<string, Buffer>) {
    this.#tree = tree
    this.#hashes = new Map([...tree].map(([file, content]) => [file, hash(content)]))
    this.#reachable = [...tree.keys()].filter(file => !file.startsWith('src/') && !file.endsWith('.test.ts') && file !== LISTS)
  }

  /** Returns a name that changes with the job's command, its variables, and each of its files. */
  digestOf (job: Job): string {
    return hash(JSON.stringify([job.command, job.env, this.filesOf(job).map(file => [file, this.#hashes.get(file)])])).slice(0, 16)
  }

  filesOf ({ entries }: Job): string[] {
    const all = [...this.#tree.keys()].sort()
    if (entries === undefined) return all
    const reached = new Set(entries)
    for (const file of reached) for (const named of this.#namedBy(file)) reached.add(named)
    return all.filter(file => reached.has(file) || !COUNTS_IF_REACHED.test(file))
  }

  #namedBy (file: string): readonly string[] {
    let named = this.#named.get(file)
    if (named === undefined) {
      const content = this.#tree.get(file)
      if (content === undefined) throw new Error(`${file} does not exist: correct the entries in test/release/jobs.ts`)
      const words = READER.test(file) ? pathsIn(content.toString()) : []
      named = words.flatMap(word => patternOf(word, file) ?? []).flatMap(pattern => this.#match(pattern))
      this.#named.set(file, named)
    }
    return named
  }

  #match (pattern: string): readonly string[] {
    let files = this.#matches.get(pattern)
    if (files === undefined) {
      const fits = new RegExp(pattern)
      files = this.#reachable.filter(file => fits.test(file))
      this.#matches.set(pattern, files)
    }
    return files
  }
}

/** Returns the words of a source that may be paths. A `*` stands for an expression in a template. */
function pathsIn (source: string): string[] {
  const code = source.replaceAll(/^\s*(\/\/|\/\*\*|\* ).*$/gm, '').replaceAll(/\bURL\((['`])(?=\w)/g, 'URL($1./')
  const expression = /\$\{[^{}]*\}/g
  const words = [code.replaceAll(expression, '*'), ...code.match(expression) ?? []].join(' ').match(/[\w.*/-]+/g)
  return [...new Set(words)].filter(word => /[a-z]/i.test(word) && /\/|\.(md|[jt]s)$/.test(word))
}

/** Returns a regular expression for the files that a word in the file `from` may stand for. */
function patternOf (word: string, from: string): string | undefined {
  const isRelative = /^\.\.?\//.test(word)
  const path = (isRelative ? posix.join(posix.dirname(from), word) : word).replace(/^[*/]*\/|\/$/g, '').replace(/^\*?dist\/(bundled\/)?/, '')
  const pattern = path.replace(/^\.md$/, '*.md').replaceAll('.', '\\.').replaceAll(/\*+/g, '.*').replace(/\\\.js$/, '\\.[jt]s')
  const isFile = /\.[a-z]+$/.test(path)
  if (FINDERS.includes(from) && (!isFile || path.includes('*'))) return undefined
  // A helper may put any folder before the name of a file.
  return `${isFile && !isRelative ? '(^|/)' : '^'}${pattern}(/|$)`
}
