import { InvalidArgumentError } from '../errors.js'
import { openToOthers } from '../base/owner-only.js'
import { tryDecodeText } from '../base/text-file.js'
import { readBytes, refuseSecretAsPath } from './input-file.js'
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
    return tokenIn(await readBytes(path, 'the token file'), path)
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) throw cause
    throw new InvalidArgumentError(`Cannot read the token file ${path}`, { cause })
  }
}

function tokenIn (bytes: Buffer, path: string): string {
  const text = tryDecodeText(bytes)
  if (text?.trim() === '') {
    throw new InvalidArgumentError(`The token file ${path} is empty: copy the operator token of the node into it. ` +
      'To start a node with a new token, delete the file, and make one with raftmesh keygen --out FILE')
  }
  if (text !== undefined) return text.trim()
  throw new InvalidArgumentError(`The token file ${path} is not UTF-8 or UTF-16, so some of its bytes would not count: ` +
    'make a new token with raftmesh keygen --out FILE. If a node runs with this token, replace each invalid byte by U+FFFD to reach it')
}
