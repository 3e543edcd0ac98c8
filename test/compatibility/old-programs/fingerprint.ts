/**
 * Tells whether two test files do the same.
 *
 * A fingerprint covers the code of a test file, and of every file that it reaches by an import or by a path in a string: helpers, programs,
 * examples, fixtures and pages. It leaves out comments, types, layout, the titles of tests, and the places of those files. The product is
 * the same in all runs, so only the names of its modules count. A doubtful string counts as a path, which at worst repeats a test.
 */
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { parseSync, transformSync } from 'rolldown/utils'
import type { Tree } from './trees.js'

interface Code {
  /** Hash of the syntax tree without its paths. */
  readonly shape: string
  /** The words in strings that may be paths, in their order. A `*` stands for an expression in a template. */
  readonly paths: readonly string[]
}

interface SyntaxNode {
  readonly type?: string
  readonly name?: string
  readonly callee?: SyntaxNode
  readonly arguments?: readonly SyntaxNode[]
  readonly value?: unknown
  readonly quasis?: ReadonlyArray<{ readonly value: { readonly raw: string } }>
}

/** These helpers only prepare the machine, or find and install files. They make no call to a node and have no expectation, so any version will do. */
const MACHINE_HELPERS = new RegExp(`^(${[
  '(test|examples)/support/program',
  'test/compatibility/old-version',
  'integration/support/(projects|browser|mesh/checkout)',
  'integration/faults/(namespace|namespace-network|shaping|shop/releases)',
  'bench/systems/redis-server'
].join('|')})\\.js$`)

const hash = (text: string): string => createHash('sha256').update(text).digest('hex')

const parsed = new Map<string, Code>()

function parse (file: string, source: string): Code {
  const known = parsed.get(source)
  if (known !== undefined) return known
  const { code, errors } = transformSync(file, source, { tsconfig: false, typescript: { onlyRemoveTypeImports: true } })
  if (errors.length > 0) throw new Error(`Cannot parse ${file}`, { cause: errors[0] })
  const paths: string[] = []
  const withoutPaths = (text: string): string => text.replaceAll(/[\w.*/-]+/g, word => {
    if (!/[./]/.test(word)) return word
    paths.push(word)
    return '<path>'
  })
  const shape = JSON.stringify(parseSync('code.js', code).program, (key, node: SyntaxNode | bigint | null) => {
    if (key === 'start' || key === 'end' || key === 'raw') return undefined
    if (typeof node === 'bigint') return String(node)
    if (node?.type === 'Literal' && typeof node.value === 'string') return { text: withoutPaths(node.value) }
    if (node?.quasis !== undefined) return { ...node, quasis: withoutPaths(node.quasis.map(({ value }) => value.raw).join('*')) }
    const [first, ...rest] = node?.arguments ?? []
    if (typeof first?.value !== 'string') return node
    if (['it', 'describe'].includes(node?.callee?.name ?? '')) return { ...node, arguments: rest }
    // The name of a neighbour does not look like a path.
    if (node?.callee?.name === 'URL' && /^\w[\w-]*$/.test(first.value)) return { ...node, arguments: [{ ...first, value: `./${first.value}` }, ...rest] }
    return node
  })
  const result = { shape: hash(shape), paths }
  parsed.set(source, result)
  return result
}

export class Fingerprints {
  readonly #tree: Tree
  readonly #files: readonly string[]
  readonly #parts = new Map<string, ReadonlyArray<string | readonly string[]>>()
  readonly #matches = new Map<string, readonly string[]>()

  constructor (tree: Tree) {
    this.#tree = tree
    this.#files = [...tree.keys()].filter(file => !file.endsWith('.test.ts') && !MACHINE_HELPERS.test(file.replace(/ts$/, 'js')))
  }

  of (test: string): string {
    // Files are numbered in the order in which they are found, so a file that has moved keeps its number.
    const found = [test]
    const numberOf = (file: string): number => found.includes(file) ? found.indexOf(file) : found.push(file) - 1
    const parts: unknown[] = []
    for (const file of found) parts.push(this.#partsOf(file).map(part => typeof part === 'string' ? part : part.map(numberOf)))
    return hash(JSON.stringify(parts))
  }

  /** Returns the hash of a file, and for each of its paths either the files that it names, or its text. */
  #partsOf (file: string): ReadonlyArray<string | readonly string[]> {
    let parts = this.#parts.get(file)
    if (parts === undefined) {
      const content = this.#tree.get(file) as string
      const { shape, paths } = file.endsWith('.ts') ? parse(file, content) : { shape: hash(content), paths: [] }
      parts = [shape, ...paths.map(path => this.#resolve(file, path))]
      this.#parts.set(file, parts)
    }
    return parts
  }

  #resolve (from: string, word: string): string | readonly string[] {
    const folder = posix.dirname(from)
    // Such a word is a separator, or leads to the root of the repository.
    if (!/[a-z]/i.test(word)) return word.startsWith('../') ? posix.join(folder, word) : word
    const isRelative = /^\.\.?\//.test(word)
    const path = (isRelative ? posix.join(folder, word) : word).replace(/^(\*\/)?(dist\/(bundled\/)?)?/, '').replace(/\/$/, '')
    if (path.startsWith('src/')) return path
    if (MACHINE_HELPERS.test(path)) return posix.basename(path)
    const files = (isRelative ? [path] : [path, `docs/${path}`, `${folder}/${word.replace(/\/$/, '')}`]).flatMap(place => this.#match(place))
    return files.length > 0 ? files : isRelative ? path : word
  }

  /** Returns the files that have this path, or are in this folder. */
  #match (path: string): readonly string[] {
    let files = this.#matches.get(path)
    if (files === undefined) {
      const fits = new RegExp(`^${path.replaceAll('.', '\\.').replaceAll('*', '[^/]*').replace(/\\\.js$/, '\\.[jt]s')}(/|$)`)
      files = this.#files.filter(file => fits.test(file))
      this.#matches.set(path, files)
    }
    return files
  }
}
