import { hash, timingSafeEqual } from 'node:crypto'
import { InvalidArgumentError } from '../../errors.js'
import { rememberSecret } from '../../secrets.js'

const MIN_SECRET = 32

/** Checks the option `secret` of a server. The messages begin with `subject`. */
export function checkSecret (options: { readonly secret?: string | false | undefined }, subject: string): void {
  const { secret } = options
  if (!('secret' in options) || secret === false) return
  if (secret === undefined) {
    throw new InvalidArgumentError(`${subject} is undefined: set the variable that should hold it, or pass secret: false for none`)
  }
  if (typeof secret !== 'string' || secret.trim().length < MIN_SECRET) {
    throw new InvalidArgumentError(`${subject} must have at least ${MIN_SECRET} characters: ` +
      'create one with "raftmesh keygen" or "openssl rand -base64 32"')
  }
  rememberSecret(secret)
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
