import { lstat, stat } from 'node:fs/promises'
import { InvalidArgumentError } from '../errors.js'
import { dataPath, DEFAULT_DATA_NAME } from '../storage/directory/data-path.js'
import { shell } from '../base/shell.js'
import type { Parsed } from './command.js'

const DEFAULT_DATA_DIR = `./${DEFAULT_DATA_NAME}`

/** Returns the data directory of a command. */
export async function dataDirOf (parsed: Parsed): Promise<string> {
  const given = parsed.text('data')
  return given === undefined ? await defaultDataDir() : dataPath(given)
}

/**
 * Returns the data directory of a command that names none. It must belong to this user. In a shared directory such as /tmp, another user
 * could have created it to redirect commands to another node, or to read the private key of a new one.
 *
 * @throws InvalidArgumentError if it belongs to another user
 */
export async function defaultDataDir (): Promise<string> {
  await checkOwner(DEFAULT_DATA_DIR)
  return DEFAULT_DATA_DIR
}

/** @throws InvalidArgumentError if `path` belongs to another user */
export async function checkOwner (path: string): Promise<void> {
  const user = process.getuid?.()
  // Check the link itself, too: another user's symbolic link may point to a directory of this user.
  for (const look of [lstat, stat]) {
    const owner = (await look(path).catch(() => undefined))?.uid
    if (owner === undefined || user === undefined || owner === user) continue
    throw new InvalidArgumentError(`${path} in this directory belongs to another user (uid ${owner}): ` +
      shell`name the directory that you mean with --data ${path}, or a running node with --peer <multiaddr>`)
  }
}
