import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Job, Outcome } from './job.js'

const git = (root: string, ...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 30 })

/** Returns a function that tells whether the code in a clone has changed since this call, even if the change was undone. */
export function watchRevision (root: string): () => boolean {
  const state = (): string => {
    const files = git(root, 'ls-files', '-z').split('\0').filter(file => file !== '')
    return [revisionOf(root), ...files.map(file => statSync(join(root, file), { throwIfNoEntry: false })?.mtimeMs)].join()
  }
  const first = state()
  return () => state() !== first
}

/** Returns a name for the code in a clone: its commit, and a digest of the changes if there are any. */
export function revisionOf (root: string): string {
  const commit = git(root, 'rev-parse', '--short=12', 'HEAD').trim()
  // A new file at the top is no source, and may be the output of this run.
  const untracked = git(root, 'ls-files', '--others', '--exclude-standard', '-z').split('\0').filter(file => file.includes('/'))
  const diff = git(root, 'diff', '--binary', 'HEAD')
  if (diff === '' && untracked.length === 0) return commit
  const hash = createHash('sha256').update(diff)
  for (const file of untracked) hash.update(file).update(lstatSync(join(root, file)).isFile() ? readFileSync(join(root, file)) : '')
  return `${commit}-changed-${hash.digest('hex').slice(0, 8)}`
}

/** The outcomes and logs of the jobs of one revision, in a directory. They let an interrupted run resume. */
export class Results {
  constructor (readonly directory: string) { mkdirSync(directory, { recursive: true }) }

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

  #fileOf ({ name }: Job, extension: string): string { return join(this.directory, `${name.replaceAll('/', '_')}.${extension}`) }
}
