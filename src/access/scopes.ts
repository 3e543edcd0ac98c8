import { InvalidArgumentError } from '../errors.js'
import { describe, toBytes, toKeyBytes } from '../base/arguments.js'
import { prefixEnd } from '../base/bytes.js'
import { CRON_ROOT } from '../kv/commands/kv-types.js'
import { queueKeys } from '../kv/rules/queue-rows.js'
import { checkName, ownPrefix } from '../recipes/shared/names.js'
import { shell } from '../base/shell.js'
import type { RoleRule } from './policy.js'
import type { RoleOptions } from '../api/api.js'
import type { KeySpan } from '../machine/types.js'

/** The options that limit a role, of a peer or of an access token. */
export const SCOPES = ['prefix', 'queue', 'lock', 'log', 'config', 'cron'] as const
export type Scope = Pick<RoleOptions, typeof SCOPES[number]>

/** Longest prefix of a role, in bytes. */
export const MAX_PREFIX = 512
/** Maximum number of scopes that a refusal names. */
const MAX_NAMED = 5

/**
 * Returns the prefix that the policy stores for a scope. Recipes keep their state under keys of their own, so a role for a recipe is one
 * for those keys.
 *
 * @throws InvalidArgumentError
 */
export function prefixOfScope (scope: Scope, role: string): Uint8Array {
  const given = SCOPES.filter(name => scope[name] !== undefined)
  if (given.length > 1) throw new InvalidArgumentError(`A role has one scope, got ${given.join(' and ')}: set a role for each of them`)
  // An undefined variable must not give the role for every key.
  const name = given[0] ?? SCOPES.find(name => name !== 'prefix' && name in scope) ?? 'prefix'
  if (name === 'prefix') {
    // Empty bytes are accepted, because `policy()` shows a role for all keys that way.
    if ('prefix' in scope && (scope.prefix ?? '') === '') {
      throw new InvalidArgumentError(`The prefix of the role ${role} is ${scope.prefix === '' ? 'empty' : String(scope.prefix)}: ` +
        'give the prefix that you meant, or leave it out for a role for all keys')
    }
    return toKeyBytes(scope.prefix ?? '', 'prefix')
  }
  if (role === 'admin') throw new InvalidArgumentError(`The role admin is for the whole namespace: use the role write with ${name}`)
  if (name === 'queue') return queueKeys(checkName(scope.queue, 'The name of a queue')).prefix
  if (name !== 'cron') return ownPrefix(name, scope[name])
  if (scope.cron !== true) throw new InvalidArgumentError(`cron must be true, got ${describe(scope.cron)}`)
  return toBytes(CRON_ROOT, 'prefix')
}

/** Returns the recipe that a key belongs to, if a scope can name it. The cron jobs have no name. */
export function recipeOf (key: Uint8Array): { kind: string, name?: string } | undefined {
  const text = new TextDecoder().decode(key)
  if (text.startsWith(CRON_ROOT)) return { kind: 'cron' }
  const [, kind, name] = /^\0(queue)\/([^\0]+)\/\0/.exec(text) ?? /^\0(lock|log|config)\/([^\0]+)\0/.exec(text) ?? []
  return kind === undefined || name === undefined ? undefined : { kind, name }
}

/** Returns the end of a refusal, which names the smallest scopes for these keys and spans. Empty if only a role for all keys will do. */
export function scopeAdvice (missing: ReadonlyArray<Uint8Array | KeySpan>): string {
  const scopes = new Set<string>()
  for (const keys of missing) {
    const scope = showScope('from' in keys ? prefixAround(keys) : keys)
    if (scope === undefined) return ''
    if (scopes.add(scope).size > MAX_NAMED) break
  }
  const named = [...scopes].slice(0, MAX_NAMED).join(' and ')
  if (scopes.size <= 1) return named === '' ? '' : `. The smallest scope that allows this is ${named}`
  return `. The smallest scopes that allow this are ${named}${scopes.size > MAX_NAMED ? ' and more' : ''}`
}

/** Returns the end of a refusal, which names the rule that is its cause. */
export function ruleAdvice ({ prefix, role }: RoleRule): string {
  const scope = showScope(Buffer.from(prefix, 'hex')) ?? `the prefix 0x${prefix}`
  return `. The rule for ${scope} refuses this, because it gives only the role ${role}`
}

/** Returns the longest prefix that all keys of a span have. */
export function prefixAround ({ from, to }: KeySpan): Uint8Array {
  if (to === undefined) return from.subarray(0, 0)
  let shared = 0
  while (shared < Math.min(from.byteLength, MAX_PREFIX) && from[shared] === to[shared]) shared++
  // A span that ends where a prefix ends has one more byte in common than its two ends.
  const longer = from.subarray(0, shared + 1)
  return longer.some(byte => byte !== 0xff) && Buffer.compare(prefixEnd(longer), to) >= 0 ? longer : from.subarray(0, shared)
}

function showScope (prefix: Uint8Array): string | undefined {
  const recipe = recipeOf(prefix)
  if (recipe !== undefined) return scopeText(recipe.kind, recipe.name)
  // A binary key is cut where its text ends. Other recipes, such as a semaphore, need all keys under their name.
  const [text = ''] = new TextDecoder('utf-8', { ignoreBOM: true }).decode(prefix.subarray(0, MAX_PREFIX)).split('\ufffd')
  return text === '' ? undefined : scopeText('prefix', /^\0[^\0]+\0/.exec(text)?.[0] ?? text)
}

/** Writes a scope as JSON, which programs and HTTP take, and as a flag. No argument of a command can have a zero byte. */
function scopeText (kind: string, name?: string): string {
  const json = `{ "${kind}": ${JSON.stringify(name ?? true)} }`
  if (name === undefined) return `${json} (--${kind})`
  return name.includes('\0') ? json : `${json} (${shell`--${kind} ${name}`})`
}
