import { InvalidArgumentError } from '../errors.js'
import { openToOthers } from '../base/owner-only.js'
import { readText, refuseSecretAsPath } from './input-file.js'
import type { Parsed } from './command.js'

/** Reads the operator token of --token-file. Returns undefined without the option. */
export async function readToken (parsed: Parsed): Promise<string | undefined> {
  const path = parsed.text('token-file')
  if (path === undefined) return undefined
  refuseSecretAsPath(path, '--token-file or RAFTMESH_TOKEN_FILE')
  try {
    const problem = await openToOthers(path)
    if (problem !== undefined) {
      throw new InvalidArgumentError(`The token file ${problem}. If somebody else may have read it, use another token`)
    }
    const token = (await readText(path, 'the token file')).trim()
    if (token !== '') return token
    throw new InvalidArgumentError(`The token file ${path} is empty: copy the operator token of the node into it. ` +
      'To start a node with a new token, delete the file, and make one with raftmesh keygen --out FILE')
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) throw cause
    throw new InvalidArgumentError(`Cannot read the token file ${path}`, { cause })
  }
}
