import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import ts from 'typescript'

const UNUSED = /\.(map|d\.ts)$/

/** A copy of the compiled simulation with one changed file. The original files are only read. */
export class MutatedTree {
  readonly worker: string
  private changed: { readonly path: string, readonly original: string } | undefined

  private constructor (private readonly directory: string) {
    this.worker = join(directory, 'test/simulation/runner/worker.js')
  }

  static async create (root: string, slot: number): Promise<MutatedTree> {
    const directory = join(root, `dist/mutants/${slot}`)
    await rm(directory, { recursive: true, force: true })
    await mkdir(directory, { recursive: true })
    for (const part of ['src', 'test', 'integration', 'examples']) {
      await cp(join(root, 'dist', part), join(directory, part), { recursive: true, filter: from => !UNUSED.test(basename(from)) })
    }
    return new MutatedTree(directory)
  }

  /** Replaces the compiled form of a source file, and undoes the previous change. */
  async apply (file: string, source: string): Promise<void> {
    await this.restore()
    const path = join(this.directory, file.replace(/\.ts$/, '.js'))
    this.changed = { path, original: await readFile(path, 'utf8') }
    const { outputText } = ts.transpileModule(source, { fileName: file, compilerOptions: { target: ts.ScriptTarget.ES2024, module: ts.ModuleKind.ESNext, verbatimModuleSyntax: true } })
    await writeFile(path, outputText)
  }

  private async restore (): Promise<void> {
    if (this.changed !== undefined) await writeFile(this.changed.path, this.changed.original)
    this.changed = undefined
  }
}
