import { randomBytes } from 'node:crypto'
import { InvalidArgumentError } from '../../errors.js'
import { expiryOf, principalOf, TOKEN_PREFIX } from '../../access/tokens.js'

export interface TokenInfo {
  /** Identifies the token without giving it away: label, end and hash. */
  readonly id: string
  readonly label: string
  readonly expiresAt: Date
}

/** Creates a token. `principal` is the name that gets the roles. */
export function createToken (label: string, expiresAt: Date): TokenInfo & { token: string, principal: string } {
  const token = `${label}.${Math.ceil(expiresAt.getTime() / 1_000).toString(36)}.${randomBytes(32).toString('base64url')}`
  const principal = principalOf(token)
  if (principal === undefined) {
    throw new InvalidArgumentError(`"${label}" cannot be the label of a token: use 1 to 32 lower-case letters, digits and dashes`)
  }
  return { ...describeToken(principal), token, principal }
}

export const principalOfId = (id: string): string => `${TOKEN_PREFIX}${id}`

export function describeToken (principal: string): TokenInfo {
  const id = principal.slice(TOKEN_PREFIX.length)
  return { id, label: id.split('.')[0], expiresAt: new Date(expiryOf(principal)) }
}
