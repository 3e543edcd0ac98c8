import { isDeepStrictEqual } from 'node:util'
import { describe, quote } from '../../../base/arguments.js'
import { checkLength, checkListBytes, leastBytes } from '../../../base/list-limits.js'
import { copyData, isDate, isPromise } from '../../../base/realms.js'
import { InvalidArgumentError, InvalidValueError, messageOf, programCause, withKey } from '../../../errors.js'
import { formatJson, formatWithDates, parseJson } from '../../../base/json.js'
import { textOfKey } from '../kv-operations.js'
import { fieldOf, isObject, pathTo } from './schema-values.js'
import { StoredForm, toJson } from './stored-form.js'
import { OTHER_VALUE, ValueEdit } from './value-edit.js'
import { listFirst } from '../../../base/list-first.js'
import type { Refuse } from './value-edit.js'
import type { Path } from './schema-values.js'
import type { Output, Trials } from './stored-form.js'
import type { SchemaIssue, SchemaResult, StandardSchema } from '../../../recipes/json-types.js'

/** Maximum number of a schema's issues in an error message. The error's `cause` has all of them. */
const MAX_ISSUES_SHOWN = 3

/** The text to store, and the value that a read of that text returns. */
export interface Encoded<T> { readonly text: string, readonly value: T }

export interface Editable<T> { readonly value: T, readonly encode: (next: unknown) => Promise<Encoded<T>> }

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
      if (this.#schema !== undefined) return this.#encodeInput(input, what)
      const text = formatJson(input, what)
      return { text, value: JSON.parse(text) as T }
    }) as Encoded<T> | Promise<Encoded<T>>
  }

  /**
   * Returns a stored value, and a function that encodes a changed copy of it. That keeps the stored form of all other parts. `what` names
   * the stored value, and `whatNew` the changed one.
   */
  async edit (bytes: Uint8Array, what: string, whatNew: string, key: Uint8Array): Promise<Editable<T>> {
    if (this.#schema === undefined) {
      return { value: await this.decode(bytes, what, key), encode: async next => await this.encode(next, whatNew, key) }
    }
    const refuse: Refuse = (path, problem, advice = 'change it through a view without the schema, or write the whole value with set') => {
      throw new InvalidValueError(`${whatNew} cannot be stored at ${showPath(path)}, because ${problem}: nothing was written; ${advice}`)
    }
    return await namingKey(key, async () => {
      const form = await this.#formOf(formatJson(parseJson(bytes, what), what), what)
      await this.#run(form.settle())
      const edit = form.dropped.length === 0 && isDeepStrictEqual(form.input, form.output) ? undefined : new ValueEdit(form, refuse)
      const encode = async (next: unknown): Promise<Encoded<T>> => {
        const whole = edit === undefined ? await this.encode(next, whatNew) : undefined
        if (whole !== undefined && isDeepStrictEqual(whole.value, next)) return whole
        return await this.#encodeChange(edit ?? new ValueEdit(new StoredForm(form.input, form.input), refuse), next, whatNew, refuse)
      }
      const value = (edit === undefined ? form.output : edit.value) as T
      return { value, encode: async (next: unknown) => await namingKey(key, async () => await encode(next)) }
    })
  }

  /** Tries the stored value with the changes, and then the returned value itself, which a schema that migrates needs. */
  async #encodeChange (edit: ValueEdit, next: unknown, what: string, refuse: Refuse): Promise<Encoded<T>> {
    const attempt = async (isRewrite: boolean): Promise<Encoded<T> & { isWhole: boolean }> => {
      const draft = edit.draft(next, isRewrite)
      const encoded = await this.encode(draft.input, what)
      const form = new StoredForm(JSON.parse(encoded.text), encoded.value)
      const readOf = async (input: unknown): Promise<Output | undefined> => {
        const output = await this.#try(toJson(input))
        return await this.#run(form.gives(output)) ? output : undefined
      }
      const { changed, second, isWhole } = edit.compare(draft, form)
      // The schema may normalize a value, as trimming does. That is harmless if a second pass changes nothing more.
      if (changed.length > 0 && await readOf(second) === undefined) refuse(changed[0], OTHER_VALUE)
      const stored = edit.restore(draft.input, form.input)
      const text = JSON.stringify(stored)
      const read = text === encoded.text ? encoded : await readOf(stored)
      if (read === undefined) return refuse(undefined, 'stored data that the schema has hidden would show in it')
      return { text, value: read.value as T, isWhole }
    }
    const [merged] = await Promise.allSettled([attempt(false)])
    if (merged.status === 'fulfilled' && merged.value.isWhole) return merged.value
    const [rewritten] = await Promise.allSettled([attempt(true)])
    if (rewritten.status === 'fulfilled' && (rewritten.value.isWhole || merged.status === 'rejected')) return rewritten.value
    if (merged.status === 'rejected') throw merged.reason
    return merged.value
  }

  #encodeInput (input: unknown, what: string): Encoded<unknown> | Promise<Encoded<unknown>> {
    let hasDates = false
    const text = formatWithDates(input, what, () => { hasDates = true })
    const given = hasDates ? copyData(input) : undefined
    return whenReady(this.#formOf(text, what), form =>
      form.isUnchanged && given === undefined ? { text, value: form.output } : this.#run(fix(form, given, what)))
  }

  async decode (bytes: Uint8Array, what: string, key?: Uint8Array): Promise<T> {
    return (await this.decodeSoon(bytes, what, key)).value
  }

  /** Like `decode`, but returns a promise only if the schema does. */
  decodeSoon (bytes: Uint8Array, what: string, key?: Uint8Array): { value: T } | Promise<{ value: T }> {
    return namingKey(key, () => this.#check(parseJson(bytes, what), what))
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

  #formOf (text: string, what: string): StoredForm | Promise<StoredForm> {
    // The schema gets a copy: it may change its input, and the caller may change its object during an asynchronous check.
    return whenReady(this.#check(JSON.parse(text), what), ({ value }) => new StoredForm(JSON.parse(text), value))
  }

  /** Runs the schema for each trial. Returns a promise only if the schema does. */
  #run<R> (trials: Trials<R>, last?: Output): R | Promise<R> {
    for (let step = trials.next(last); ;) {
      if (step.done === true) return step.value
      const output = this.#try(step.value)
      if (isPromise(output)) return output.then(ready => this.#run(trials, ready))
      step = trials.next(output)
    }
  }

  /** A schema may throw for the input of a trial, which is no fault of the caller. */
  #try (input: unknown): Output | undefined | Promise<Output | undefined> {
    const outputOf = (result: SchemaResult<T> | undefined): Output | undefined => result?.issues === undefined ? result : undefined
    try {
      const result = this.#schema?.['~standard'].validate(input)
      return isPromise(result) ? Promise.resolve(result).then(outputOf, () => undefined) : outputOf(result)
    } catch {
      return undefined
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

/** @param given - the caller's value, if it has dates */
function * fix (form: StoredForm, given: unknown, what: string): Trials<Encoded<unknown>> {
  const dates: Path[] = []
  /** Returns the input with each Date that the output does not show in its place. */
  const withDates = (input: unknown, own: unknown, output: unknown, path: Path): unknown => {
    if (isDate(own) && !(isDate(output) && output.getTime() === own.getTime()) && dates.push(path) > 0) return own
    if (!isObject(input)) return input
    const parts = Object.entries(input)
      .map(([name, part]) => [name, withDates(part, fieldOf(own, name), fieldOf(output, name), pathTo(path, name))])
    return Array.isArray(input) ? parts.map(([, part]) => part) : Object.fromEntries(parts)
  }
  const dated = given === undefined ? undefined : withDates(form.input, given, form.output, undefined)
  if (dates.length > 0 && !(yield * form.gives(yield dated))) {
    throw new InvalidValueError(`${what} cannot be written as JSON: ${showPath(dates[0])} is an instance of Date, and the schema ` +
      'does not read its text as that Date. Give it as text, or use z.coerce.date()')
  }
  yield * form.settle()
  const unfixed = yield * form.findUnfixed()
  if (unfixed === undefined) return { text: JSON.stringify(form.input), value: form.output }
  throw new InvalidValueError(`${what} would be different at each read, because the schema makes ${showPath(unfixed.path)} anew and ` +
    'does not accept that as input: give the field in the value, or use a default without a transform. For a Date, use z.coerce.date()')
}

function showPath (path: Path): string {
  const names: string[] = []
  for (let at = path; at !== undefined; at = at.outer) names.push(at.name)
  return names.length === 0 ? 'the whole value' : quote(names.reverse().join('.'))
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
  return listFirst(shown, MAX_ISSUES_SHOWN, '; ', issues.length)
}

/** Checks a callback that a view wraps in one of its own. `what` begins the message of the error. */
export function checkFunction (value: unknown, what: string): void {
  if (typeof value !== 'function') throw new InvalidArgumentError(`${what} must be a function, got ${describe(value)}`)
}
