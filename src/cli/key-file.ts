import { EncryptionKeyError, InvalidArgumentError } from '../errors.js'
import { KeyRing } from '../crypto/index.js'
import { openToOthers } from '../base/owner-only.js'
import { readText, refuseSecretAsPath } from './input-file.js'
import type { Parsed } from './command.js'

/** Several parts of a command may need the keys, and a pipe can be read only once. */
const rings = new WeakMap<Parsed, Promise<KeyRing | undefined>>()

/** Reads the keys of --key-file, one per line. The first one is current. Returns undefined without the option. */
export async function keyRing (parsed: Parsed): Promise<KeyRing | undefined> {
  const path = parsed.text('key-file')
  if (path === undefined) return undefined
  if (!rings.has(parsed)) rings.set(parsed, readRing(path))
  return await rings.get(parsed)
}

/** Returns a copy of the arguments for which {@link keyRing} returns `ring`. */
export function withKeyRing (parsed: Parsed, ring: KeyRing | undefined): Parsed {
  const copy = { ...parsed }
  rings.set(copy, Promise.resolve(ring))
  return copy
}

/** Returns the key for a namespace that accepts the keys with these ids. Without ids, it returns the first key. */
export type KeyChoice = (accepted: readonly string[] | undefined) => KeyRing | undefined

/** Reads --key-file for a command that covers namespaces with different keys. The file may have more keys than a ring holds. */
export async function keyChoice (parsed: Parsed): Promise<KeyChoice> {
  const path = parsed.text('key-file')
  const all = (path === undefined ? [] : await readKeys(path)).map(key => new KeyRing(key))
  // With a wrong key, the node's refusal names the right one.
  return accepted => accepted?.length === 0 ? undefined : all.find(ring => accepted?.includes(ring.current.id)) ?? all.at(0)
}

async function readRing (path: string): Promise<KeyRing> {
  const keys = await readKeys(path)
  try {
    return new KeyRing({ keys })
  } catch (cause) {
    throw new EncryptionKeyError(`The key file ${path} cannot be used: ${(cause as Error).message}`, { cause })
  }
}

async function readKeys (path: string): Promise<string[]> {
  let text: string
  let problem: string | undefined
  try {
    refuseSecretAsPath(path, '--key-file or RAFTMESH_KEY_FILE')
    problem = await openToOthers(path)
    text = await readText(path, 'the key file')
  } catch (cause) {
    throw new EncryptionKeyError(cause instanceof InvalidArgumentError ? cause.message : `Cannot read the key file ${path}`, { cause })
  }
  if (problem !== undefined) throw new EncryptionKeyError(`The key file ${problem}. If somebody else may have read it, rotate the key`)
  const keys = text.split(/\r\n?|\n/).flatMap((line, i) => line.trim() === '' ? [] : [checkKey(line, i + 1, path)])
  if (keys.length > 0) return keys
  throw new EncryptionKeyError(`The key file ${path} is empty: copy the key of the namespace into it. ` +
    'Only for a new namespace, delete the file, and make a key with raftmesh keygen --out FILE')
}

function checkKey (key: string, line: number, path: string): string {
  try {
    new KeyRing(key)
    return key
  } catch (cause) {
    throw new EncryptionKeyError(`The key file ${path} contains an invalid key in line ${line}: ${(cause as Error).message}`, { cause })
  }
}
