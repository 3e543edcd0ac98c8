import { readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { describe } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { warnOnce } from '../../base/warn.js'
import { expandPath } from '../../base/typed-path.js'

/** Name of the data directory of a command that names none. */
export const DEFAULT_DATA_NAME = 'raftmesh-data'

/** Files that only a store has. A damaged store may lack some of them. */
const STORE_FILE = /^(CURRENT|MANIFEST-\d+|journal-\d+)$/

/**
 * Returns the path that a user means by `dataDir`, as {@link expandPath} reads it. If the literal path already holds a store,
 * it stays in use, because the node would otherwise start without its identity and its votes.
 *
 * @throws InvalidArgumentError if it is empty or no string
 */
export function dataPath (dataDir: unknown): string {
  if (typeof dataDir !== 'string') throw new InvalidArgumentError(`dataDir must be a path, got ${describe(dataDir)}`)
  const isEmpty = dataDir.trim() === ''
  const meant = isEmpty ? undefined : expandPath(dataDir)
  if (meant === dataDir) return dataDir
  const literal = resolve(dataDir)
  if (literal !== meant && holdsStore(literal)) {
    warnOnce('RAFTMESH_DATA_DIR', `The data directory "${dataDir}" is ${literal}, because that holds a store already. Name it by that ` +
      `path${meant === undefined ? '' : `, or stop the node and move it to ${meant}`}`)
    return literal
  }
  if (meant !== undefined) return meant
  throw new InvalidArgumentError('The path of the data directory is empty, perhaps because a variable is not set: name one, such as ./data')
}

function holdsStore (path: string): boolean {
  try {
    return readdirSync(path).some(name => STORE_FILE.test(name))
  } catch (error) {
    // A directory that cannot be read may hold a store. Opening it reports the reason.
    return !['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')
  }
}
