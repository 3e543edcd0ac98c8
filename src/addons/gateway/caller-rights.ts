import { NotAuthorizedError } from '../../errors.js'
import { toBytes } from '../../base/arguments.js'
import { atLeast, roleAt } from '../../access/policy.js'
import { scopeAdvice } from '../../access/scopes.js'
import { HttpError } from './http-errors.js'
import type { NamespaceCall } from './endpoint.js'

/**
 * Refuses a token that may not write a key. The group checks every write itself. But some calls read first, and end without a write if
 * there is nothing to do. They would answer a token that may only read with 200 or 409.
 *
 * @param what - the action for the message, such as `acquire the lock "backup"`
 * @throws NotAuthorizedError
 */
export function checkMayWrite (
  { caller, cluster }: Pick<NamespaceCall, 'caller' | 'cluster'>, key: string | Uint8Array, what: string
): void {
  // Only members have the policy.
  if (caller.isOperator || cluster === undefined) return
  const roles = cluster.policy().roles
    .filter(({ peer }) => peer === caller.principal)
    .map(rule => ({ ...rule, prefix: Buffer.from(rule.prefix).toString('hex') }))
  const has = roleAt({ authorized: [], roles }, caller.principal, toBytes(key, 'key'), 'none')
  if (atLeast(has, 'write')) return
  throw new NotAuthorizedError(`This token may not ${what} in ${cluster.namespace}: this needs the role write, and the token has ${has}. ` +
    `Use a token with more rights${scopeAdvice([toBytes(key, 'key')])}`)
}

/**
 * Refuses a caller whose token has expired, or whose session has ended, during a wait. The group notices neither.
 *
 * @throws HttpError
 */
export function checkStillValid ({ caller }: Pick<NamespaceCall, 'caller'>): void {
  if (caller.isValid()) return
  throw new HttpError(401, 'NotAuthorizedError', 'The access token or the session has ended during the wait: use a valid one', {
    'WWW-Authenticate': 'Bearer'
  })
}
