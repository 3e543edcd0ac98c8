import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Inputs } from './inputs.js'
import type { Job, Outcome } from './job.js'

const git = (root: string, ...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 30 })

const listFiles = (root: string, ...flags: string[]): string[] => git(root, 'ls-files', '-z', ...flags).split('\0').filter(file => file !== '')

// A new file at the top is no source, and may be the output of this run.
const untrackedFiles = (root: string): string[] => listFiles(root, '--others', '--exclude-standard').filter(file => file.includes('/'))

/** Returns the content of a clone's files by their paths, whether they are committed or not. */
export function readTree (root: string): Map<string, Buffer> {
  return new Map([...listFiles(root), ...untrackedFiles(root)]
    .filter(file => statSync(join(root, file), { throwIfNoEntry: false })?.isFile() === true)
    .map(file => [file, readFileSync(join(root, file))]))
}

/** Returns a function that tells whether the code in a clone has changed since this call, even if the change was undone. */
export function watchRevision (root: string): () => boolean {
  const state = (): string => {
    const files = listFiles(root)
    return [revisionOf(root), ...files.map(file => statSync(join(root, file), { throwIfNoEntry: false })?.mtimeMs)].join()
  }
  const first = state()
  return () => state() !== first
}

/** Returns a name for the code in a clone: its commit, and a digest of the changes if there are any. */
export function revisionOf (root: string): string {
  const commit = git(root, 'rev-parse', '--short=12', 'HEAD').trim()
  const untracked = untrackedFiles(root)
  const diff = git(root, 'diff', '--binary', 'HEAD')
  if (diff === '' && untracked.length === 0) return commit
  const hash = createHash('sha256').update(diff)
  for (const file of untracked) hash.update(file).update(lstatSync(join(root, file)).isFile() ? readFileSync(join(root, file)) : '')
  return `${commit}-changed-${hash.digest('hex').slice(0, 8)}`
}

/** The outcomes and logs of jobs, in a directory. A job has one of each for every state of its inputs. */
export class Results {
  readonly #digests = new Map<Job, string>()

  constructor (readonly directory: string, private readonly inputs: Inputs) { mkdirSync(directory, { recursive: true }) }

  logOf (job: Job): string { return this.#fileOf(job, 'log') }

  get (job: Job): Outcome | undefined {
    const file = this.#fileOf(job, 'json')
    return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) as Outcome : undefined
  }

  set (job: Job, outcome: Outcome): void {
    writeFileSync(this.#fileOf(job, 'part'), JSON.stringify(outcome))
    renameSync(this.#fileOf(job, 'part'), this.#fileOf(job, 'json'))
  }

  delete (job: Job): void { rmSync(this.#fileOf(job, 'json'), { force: true }) }

  #fileOf (job: Job, extension: string): string {
    const digest = this.#digests.get(job) ?? this.inputs.digestOf(job)
    this.#digests.set(job, digest)
    return join(this.directory, `${job.name.replaceAll('/', '_')}.${digest}.${extension}`)
  }
}
