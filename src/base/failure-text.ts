import { inspect } from 'node:util'

/** Maximum number of errors in one text. Getters can make up causes without end. */
const MAX_ERRORS = 16
/** Maximum number of the `errors` of one error that are shown. */
const MAX_LISTED = 5
/** Maximum number of characters before the first frame of a stack. */
const MAX_STACK_TITLE = 200
const UNREADABLE = 'an error without a readable message'

/**
 * Returns the reason of a failure for people: the message with the `code`, the `errors` and the `cause`. Node's own errors often have their
 * reason only there, as in `fetch failed: connect ECONNREFUSED 127.0.0.1:80`. It takes any thrown value, and never throws.
 */
export function failureText (thrown: unknown): string { return textOf(thrown, new Set()) || UNREADABLE }

/** Returns the stack of any thrown value, or an empty text. It shortens a long message, so that the frames survive a cut at the end. */
export function failureStack (thrown: unknown): string {
  const stack = attempt(() => (thrown as { stack?: unknown } | undefined)?.stack)
  if (typeof stack !== 'string') return ''
  const frames = stack.indexOf('\n    at ')
  return frames > MAX_STACK_TITLE ? `${stack.slice(0, MAX_STACK_TITLE)}…${stack.slice(frames)}` : stack
}

/** Returns an empty text for an error that is already shown, or for which there is no room. */
function textOf (thrown: unknown, seen: Set<unknown>): string {
  if (seen.has(thrown) || seen.size >= MAX_ERRORS) return ''
  seen.add(thrown)
  if (typeof thrown !== 'object' || thrown === null) return attempt(() => String(thrown)) ?? UNREADABLE
  const [message, code, name, cause, errors] = ['message', 'code', 'name', 'cause', 'errors']
    .map(key => attempt((): unknown => Reflect.get(thrown, key)))
  const listed = attempt(() => listOf(errors, seen)) ?? ''
  const reason = cause === undefined || cause === null ? '' : textOf(cause, seen)
  const said = wordOf(message)
  if (said + wordOf(name) + listed + reason === '') return attempt(() => showObject(thrown)) ?? UNREADABLE
  const title = said || wordOf(name)
  const isCodeShown = [title, listed, reason].some(text => text.includes(wordOf(code)))
  const own = [title, isCodeShown ? '' : `(${wordOf(code)})`, listed].filter(part => part !== '').join(' ')
  // Many errors repeat the message of their cause.
  if (own.includes(reason)) return own
  return own === '' ? reason : `${own}: ${reason}`
}

function listOf (errors: unknown, seen: Set<unknown>): string {
  if (!Array.isArray(errors)) return ''
  const texts = errors.slice(0, MAX_LISTED).map(error => textOf(error, seen)).filter(text => text !== '')
  if (errors.length > MAX_LISTED) texts.push(`and ${errors.length - MAX_LISTED} more`)
  return texts.length === 0 ? '' : `[${texts.join('; ')}]`
}

/** Shows an object that is not like an error. Nested objects are left out, because they may hold whole requests with their secrets. */
function showObject (value: object): string {
  const { toString } = value as { toString?: () => unknown }
  const text = typeof toString === 'function' && !Array.isArray(value) ? String(toString.call(value)) : undefined
  // The texts are compared and not the functions, because each realm has a default `toString` of its own.
  if (text !== undefined && text !== Object.prototype.toString.call(value)) return text
  return inspect(value, { depth: 0, breakLength: Infinity, compact: true, maxArrayLength: MAX_LISTED, maxStringLength: 200 })
}

const wordOf = (value: unknown): string => typeof value === 'string' || typeof value === 'number' ? String(value) : ''

/** Returns undefined if `read` throws, as a getter or a proxy may. */
function attempt<T> (read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
