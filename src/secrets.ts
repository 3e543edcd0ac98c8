/**
 * Keeps secrets out of messages. A message quotes a wrong value, and that may be a key which somebody passed in the wrong place. So errors,
 * warnings and log lines all pass through {@link hideSecrets}. Code that shortens a value must call it first.
 */

/** Stands for a value that is not shown. */
export const HIDDEN = '[hidden: may be a secret]'

/** A shorter secret, such as `test`, may also be an ordinary word of a message. */
export const MIN_SECRET_LENGTH = 16
/** Length of a secret key of S3. Our own keys and tokens have 43 characters. */
const MIN_RANDOM_LENGTH = 40
/** Bounded, because each message is searched for all of them, and session tokens change. */
const MAX_KNOWN = 32

const VARIABLES = ['RAFTMESH_SECRET', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN']

/** Finds long runs of base64. It skips the escapes of JSON, and the public name of an access token, which ends with a hash. */
const RUN = /\\(?:u[\da-f]{4}|[\\bfnrt])|token:[a-z\d-]{1,32}\.[a-z\d]{1,12}\.[\w-]{1,43}|([\w+/-]{40,4096}={0,2})/g
/** Standard base64 has slashes, so it may look like several folders. The first group is the real folders before it. */
const WITH_SLASHES = /(?<=^-{0,2}|\/)((?:\/[A-Za-z][a-z]{2,}(?=\/))+\/)?([A-Za-z\d+/]+={0,2})(?![\w+-])/g
/** Peer ids, even with a mistake, and hashes of certificates in addresses. */
const PUBLIC_ID = /2D3Koo|16Uiu2|\/p2p\/|(?:^|\/)(?:Qm|uEi)[\w-]{44}(?:\/|$)/
/** Words, hexadecimal ids and separators. They make up most of a name or a path, and little of a random text. */
const ORDINARY = /[a-z\d]{12,}|[A-Z]?[a-z]{3,}|[/_-]/g
const AWS_KEY_ID = /\bA[KS]IA[A-Z\d]{16}\b/g
/** Node's own errors quote the beginning of a long value, which is too little to recognize a secret. */
const CUT_BY_NODE = /(Received type string \(['"]).{25}\.{3}/g

/** The secrets that this process uses, each with whether somebody might guess it. */
const known = new Map<string, boolean>()

/** Notes a secret that may have no form by which it could be recognized. */
export function rememberSecret (secret: unknown): void {
  const text = typeof secret === 'string' ? secret.trim() : ''
  if (text.length < MIN_SECRET_LENGTH) return
  known.delete(text)
  known.set(text, !/^[\da-f-]{32,}$/i.test(text) || new Set(text).size < 10)
  const [oldest] = known.keys()
  if (known.size > MAX_KNOWN) known.delete(oldest)
}

for (const name of VARIABLES) rememberSecret(process.env[name])

/**
 * Replaces all that has the form of a key, a token or a credential of S3, and the hexadecimal secrets of this process. It leaves a
 * passphrase: an error may go to a stranger, who could otherwise test guesses past the limit on failed logins.
 */
export function hideSecrets (text: string): string {
  for (const [secret, isGuessable] of known) if (!isGuessable) text = text.replaceAll(secret, HIDDEN)
  return text.replace(RUN, (found, run?: string) => run === undefined ? found : hideInRun(run))
    .replace(AWS_KEY_ID, HIDDEN).replace(CUT_BY_NODE, `$1${HIDDEN}`)
}

/** Like {@link hideSecrets}, for a text that only the operator reads. It replaces all secrets of this process. */
export function hideSecretsInLog (text: string): string {
  for (const secret of known.keys()) text = text.replaceAll(secret, HIDDEN)
  return hideSecrets(text)
}

function hideInRun (run: string): string {
  if (!run.includes('/')) return isRandom(run) ? HIDDEN : run
  return run.replace(WITH_SLASHES, (found, folders: string | undefined, rest: string) => isRandom(rest) ? (folders ?? '') + HIDDEN : found)
    .replace(/[\w+=-]+/g, part => isRandom(part) ? HIDDEN : part)
}

function isRandom (text: string): boolean {
  if (text.length < MIN_RANDOM_LENGTH || PUBLIC_ID.test(text)) return false
  const runsOfOneCase = text.match(/[a-z][^A-Z]*|[A-Z][^a-z]*/g) ?? []
  return runsOfOneCase.length >= 5 && text.replace(ORDINARY, '').length >= text.length * (hasKeyForm(text) ? 0.15 : 0.3)
}

/** Returns whether a text is the base64 of exactly 32 bytes. */
const hasKeyForm = (text: string): boolean => /^(?:[\w-]{42}[AEIMQUYcgkosw048]|.{43}=)$/.test(text)
