/** Reads the files of a release, or of the working tree, that tests can use. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../old-version.js'

/** The content of files by their paths. */
export type Tree = ReadonlyMap<string, string>

export const FOLDERS = ['integration', 'examples', 'demo', 'bench', 'docs', 'test', 'api', 'README.md']

const git = (args: readonly string[], input?: string): Buffer => execFileSync('git', args, { cwd: root, input, maxBuffer: Infinity })

const listed = (...args: string[]): string[] => git([...args, ...FOLDERS]).toString().split('\0').filter(file => file !== '' && !file.endsWith('.png'))

// Latin-1 keeps every byte of a binary file.
const decode = (file: string, bytes: Buffer): string => bytes.toString(file.endsWith('.ts') ? 'utf8' : 'latin1')

export function readWorkingTree (): Tree {
  const files = listed('ls-files', '-z', '--cached', '--others', '--exclude-standard').filter(file => existsSync(join(root, file))).sort()
  return new Map(files.map(file => [file, decode(file, readFileSync(join(root, file)))]))
}

export function readCommit (commit: string): Tree {
  const files = listed('ls-tree', '-rz', '--name-only', commit).sort()
  const output = git(['cat-file', '--batch=%(objectsize)'], files.map(file => `${commit}:${file}\n`).join(''))
  let next = 0
  return new Map(files.map(file => {
    const start = output.indexOf('\n', next) + 1
    const end = start + Number(output.toString('latin1', next, start))
    next = end + 1
    return [file, decode(file, output.subarray(start, end))]
  }))
}
