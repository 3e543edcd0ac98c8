import { decodePolicy, emptyPolicy, encodePolicy } from './policy.js'

/** Returns the text of a policy with the record that the group has the built-in state machine. It needs command set 15. */
export function withBuiltIn (policy: string | undefined): string {
  return encodePolicy({ ...policy === undefined ? emptyPolicy : decodePolicy(policy), machine: 'built-in' })
}
