import { hash, timingSafeEqual } from 'node:crypto'
import { warnIfBlank } from '../base/warn.js'
import { InvalidArgumentError } from '../errors.js'
import { rememberSecret } from '../secrets.js'

const MIN_SECRET = 32

/** Checks the option `secret` of a server. The messages begin with `subject`. */
export function checkSecret (secret: string | undefined, subject: string): void {
  if (secret !== undefined && (typeof secret !== 'string' || secret.length < MIN_SECRET)) {
    throw new InvalidArgumentError(`${subject} must have at least ${MIN_SECRET} characters: ` +
      'create one with "raftmesh keygen" or "openssl rand -base64 32"')
  }
  rememberSecret(secret)
  warnIfBlank(secret, subject)
}

/** Returns a function that compares a credential with the secret. Its duration tells nothing about the secret. */
export function matcherOf (secret: string): (credential: string) => boolean {
  const expected = sha256(secret)
  return credential => timingSafeEqual(sha256(credential), expected)
}

/** Returns the bearer token in the value of an Authorization header. */
export function parseBearer (authorization: string | null | undefined): string | undefined {
  return /^bearer +(.*)$/i.exec(authorization ?? '')?.[1]
}

const sha256 = (text: string): Buffer => hash('sha256', text, 'buffer')
