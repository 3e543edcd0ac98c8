import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { InvalidArgumentError } from '../errors.js'

/**
 * Replaces a leading `~` by the home directory, and a `file:` URL by its path. A shell does not replace the `~` in `--data=~/raft`, nor
 * does a file of variables.
 *
 * @throws InvalidArgumentError for a `file:` URL that names no path on this machine
 */
export function expandPath (path: string): string {
  if (path === '~' || path.startsWith('~/') || path.startsWith(`~${sep}`)) return join(homedir(), path.slice(1))
  if (!isFileUrl(path)) return path
  try {
    return fileURLToPath(path)
  } catch (cause) {
    // Earlier releases took it for a relative path, and may have created that.
    if (existsSync(path)) return path
    throw new InvalidArgumentError('A file: URL needs three slashes, as in file:///var/lib/raft: correct it, or name a path', { cause })
  }
}

/** Like {@link expandPath}, but a file that exists under the literal name keeps it. */
export function filePath (path: string): string {
  const expanded = expandPath(path)
  return expanded !== path && existsSync(path) ? path : expanded
}

export function isFileUrl (path: string): boolean { return /^file:\//i.test(path) }
