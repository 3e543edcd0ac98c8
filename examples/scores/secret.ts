import { createHash, timingSafeEqual } from 'node:crypto'

export const SECRET_HEADER = 'X-Raft-Secret'

/** Returns whether a text is the secret of the cluster. */
export type SecretCheck = (text: string | undefined) => boolean

/** Returns a check whose duration says nothing about the secret. */
export function secretCheck (secret: string): SecretCheck {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return text => text !== undefined && timingSafeEqual(digest(text), digest(secret))
}
