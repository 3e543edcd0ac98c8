import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { decodeText } from '../../base/text-file.js'
import { filePath } from '../../base/typed-path.js'
import { BackupStoreError } from '../../errors.js'
import { firstSet } from './s3-address.js'
import { rememberSecret } from '../../secrets.js'
import type { Variables } from './s3-address.js'

export interface Credentials {
  readonly keys: { readonly accessKeyId: string, readonly secretAccessKey: string, readonly sessionToken?: string }
  /** Where they came from, for error messages. */
  readonly source: string
}

const ADVICE = 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a file with them in AWS_SHARED_CREDENTIALS_FILE'

/**
 * Returns the credentials in the variables, or else in the shared credentials file. It reads them anew at each call, so that a renewed
 * session token needs no restart. It never asks a metadata service.
 *
 * @throws BackupStoreError, which quotes no value
 */
export async function loadCredentials (env: Variables, profile: string | undefined): Promise<Credentials> {
  if (profile === undefined && firstSet(env, 'AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY') !== undefined) {
    return credentialsOf(name => env[name], 'the environment')
  }
  const file = firstSet(env, 'AWS_SHARED_CREDENTIALS_FILE') ?? join(firstSet(env, 'HOME') ?? homedir(), '.aws', 'credentials')
  const text = await readFile(filePath(file)).then(decodeText).catch((error: NodeJS.ErrnoException) => {
    throw new BackupStoreError(`No credentials for S3: cannot read ${file} (${error.code ?? error.message}). ${ADVICE}`)
  })
  const name = profile ?? firstSet(env, 'AWS_PROFILE') ?? 'default'
  const values = sectionOf(text, name)
  return credentialsOf(key => values.get(key), `the profile "${name}" of ${file}`)
}

function credentialsOf (get: (name: string) => string | undefined, source: string): Credentials {
  const value = (name: string, isNeeded: boolean): string => {
    const text = get(name)?.trim().replace(/^(["'])(.*)\1$/, '$2') ?? ''
    if (text === '' && isNeeded) throw new BackupStoreError(`No credentials for S3: ${source} has no ${name}. ${ADVICE}`)
    // The error of an invalid HTTP header would quote it.
    if (/[^ -~]/.test(text)) throw new BackupStoreError(`${name} in ${source} has a character that is not printable ASCII: copy it again`)
    return text
  }
  const keys = { accessKeyId: value('AWS_ACCESS_KEY_ID', true), secretAccessKey: value('AWS_SECRET_ACCESS_KEY', true) }
  const sessionToken = value('AWS_SESSION_TOKEN', false)
  rememberSecret(keys.secretAccessKey)
  rememberSecret(sessionToken)
  return { keys: sessionToken === '' ? keys : { ...keys, sessionToken }, source }
}

/** Returns the values of one section of an INI file, with their names in capitals. */
function sectionOf (text: string, wanted: string): Map<string, string> {
  const values = new Map<string, string>()
  let section: string | undefined
  for (const line of text.split(/\r\n?|\n/)) {
    const content = line.replace(/(?:^|\s)[#;].*/, '').trim()
    section = /^\[\s*(?:profile\s)?(.*)\]$/.exec(content)?.[1].trim() ?? section
    const [, name, value] = /^(\w+)\s*[=:](.*)$/.exec(content) ?? []
    if (section === wanted && name !== undefined) values.set(name.toUpperCase(), value)
  }
  return values
}
