import { describe } from '../../base/arguments.js'
import { checkLength, checkListBytes, leastBytes } from '../../base/list-limits.js'
import { isPromise } from '../../base/realms.js'
import { InvalidArgumentError, InvalidValueError, messageOf, programCause, withKey } from '../../errors.js'
import { formatJson, parseJson } from '../../base/json.js'
import { textOfKey } from '../kv-operations.js'
import type { SchemaIssue, SchemaResult, StandardSchema } from '../../recipes/json-types.js'

/** Maximum number of a schema's issues in an error message. The error's `cause` has all of them. */
const MAX_ISSUES_SHOWN = 3

/** The text to store, and the value that a read of that text returns. */
export interface Encoded<T> { readonly text: string, readonly value: T }

/** The fields of a row, item, job or message, with the parsed value in the field `K`. */
type Decoded<Fields, K extends string, T> = Omit<Fields, K> & Readonly<Record<K, T>> & { readonly error: InvalidValueError | undefined }

/**
 * Converts the values of a JSON view and checks them against its schema. In each method, `what` begins the message of the error, and
 * `key` becomes its field.
 */
export class JsonCodec<T> {
  readonly #schema: StandardSchema<unknown, T> | undefined

  constructor (schema: StandardSchema<unknown, T> | undefined) {
    if (schema !== undefined && typeof schema?.['~standard']?.validate !== 'function') {
      throw new InvalidArgumentError(
        `The argument of json must be a Standard Schema, such as one of zod or valibot, got ${describe(schema)}`
      )
    }
    this.#schema = schema
  }

  /** Returns a promise only if the schema does, so that other writes are sent in the order of their calls. */
  encode (input: unknown, what: string, key?: Uint8Array): Encoded<T> | Promise<Encoded<T>> {
    return namingKey(key, () => {
      const text = formatJson(input, what, 'exact')
      // The schema gets a copy: the caller may change its object during an asynchronous check.
      return whenReady(this.#check(JSON.parse(text), what), ({ value }) => ({ text, value }))
    })
  }

  async decode (bytes: Uint8Array, what: string, key?: Uint8Array): Promise<T> {
    return (await namingKey(key, () => this.#check(parseJson(bytes, what, 'exact'), what))).value
  }

  /** Returns a copy of `fields` in which the field `name` is parsed. If that fails, the copy has an `error`, and the field throws it. */
  async decodeField<K extends string, Fields extends Readonly<Record<K, Uint8Array>>> (
    fields: Fields, name: K, what: string, key?: Uint8Array
  ): Promise<Decoded<Fields, K, T>> {
    try {
      return { ...fields, [name]: await this.decode(fields[name], what, key), error: undefined } as Decoded<Fields, K, T>
    } catch (error) {
      // Not enumerable, so that a program can log the whole object.
      return Object.defineProperty({ ...fields, error }, name, { enumerable: false, get: () => { throw error } }) as Decoded<Fields, K, T>
    }
  }

  #check (value: unknown, what: string): { value: T } | Promise<{ value: T }> {
    if (this.#schema === undefined) return { value: value as T }
    const onThrown = (cause: unknown): never => {
      const message = `${what} could not be checked, because the schema threw an error: ${messageOf(cause)}`
      throw new InvalidValueError(message, programCause(cause))
    }
    let result: SchemaResult<T> | Promise<SchemaResult<T>>
    try {
      result = this.#schema['~standard'].validate(value)
    } catch (error) {
      return onThrown(error)
    }
    return whenReady(isPromise(result) ? result.catch(onThrown) : result, checked => {
      if (checked.issues === undefined) return checked
      throw new InvalidValueError(`${what} does not match the schema: ${showIssues(checked.issues)}`, { cause: checked.issues })
    })
  }
}

/** Runs a conversion, and gives its error the key. Returns a promise only if the conversion does. */
function namingKey<R> (key: Uint8Array | undefined, convert: () => R | Promise<R>): R | Promise<R> {
  const fail = (error: unknown): never => { throw key === undefined ? error : withKey(error, textOfKey(key)) }
  try {
    const result = convert()
    return isPromise(result) ? result.catch(fail) : result
  } catch (error) {
    return fail(error)
  }
}

/** Calls `next` with a value at once, or with the result of a promise when it resolves. */
export function whenReady<A extends object, B> (value: A | Promise<A>, next: (value: A) => B | Promise<B>): B | Promise<B> {
  return isPromise(value) ? value.then(next) : next(value)
}

/**
 * Encodes the items of a list that becomes one command.
 *
 * @throws TooLargeError as soon as no namespace would accept the list
 */
export function encodeList<A, B extends object> (
  items: readonly A[], most: number, what: string, encode: (item: A, index: number) => B | Promise<B>
): B[] | Promise<B[]> {
  checkLength(items, most, what)
  let bytes = 0
  const counted = (item: B): B => {
    checkListBytes(bytes += leastBytes(item), what)
    return item
  }
  return allReady(Array.from(items, (item, index) => () => whenReady(encode(item, index), counted)))
}

/** Calls the steps until one throws, and returns their results. Returns a promise only if a step does, or if one throws. */
export function allReady<B extends object> (steps: ReadonlyArray<() => B | Promise<B>>): B[] | Promise<B[]> {
  const results: Array<B | Promise<B>> = []
  try {
    for (const step of steps) results.push(step())
  } catch (error) {
    // Not thrown, because the promises of earlier steps may still reject, and need a handler.
    results.push(Promise.reject(error))
  }
  return results.some(isPromise) ? Promise.all(results) : results as B[]
}

function showIssues (issues: readonly SchemaIssue[]): string {
  const shown = issues.slice(0, MAX_ISSUES_SHOWN).map(({ message, path = [] }) => {
    const names = Array.from(path, segment => String(typeof segment === 'object' ? segment.key : segment))
    return names.length === 0 ? message : `${names.join('.')}: ${message}`
  })
  return [...shown, ...(issues.length > shown.length ? [`and ${issues.length - shown.length} more`] : [])].join('; ')
}

/** Checks a callback that a view wraps in one of its own. `what` begins the message of the error. */
export function checkFunction (value: unknown, what: string): void {
  if (typeof value !== 'function') throw new InvalidArgumentError(`${what} must be a function, got ${describe(value)}`)
}
