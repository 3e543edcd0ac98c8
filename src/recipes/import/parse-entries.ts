import { checkOneOf, checkOptions, describe } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { JsonSource, stringOf } from '../../base/json-source.js'
import { NotTextError, TextFileDecoder } from '../../base/text-file.js'
import type { SourceFields } from '../../base/json-source.js'
import type { ImportedEntry } from './import-entries.js'

/**
 * Format of the entries in an imported file.
 *
 * - `plain`: `key` and `value` are text. `keyBase64` and `valueBase64` are bytes.
 * - `etcd`: `key` and `value` are base64, as `etcdctl get -w json` writes them.
 * - `consul`: `key` is text and `value` is base64, as `consul kv export` writes them.
 */
export type EntryFormat = 'plain' | 'etcd' | 'consul'

export interface ParseEntriesOptions {
  /** Default: `etcd` or `consul` for the unchanged output of these tools, otherwise `plain`. */
  readonly format?: EntryFormat | undefined
  /** Encoding of a file without a byte order mark, such as `windows-1252`. Default: UTF-8. */
  readonly encoding?: string | undefined
  /** Fields to leave out. Any other field that cannot be stored is an error. */
  readonly ignoreFields?: readonly string[] | undefined
}

/** Fields that are stored, or that only count the writes of the other system. */
const KNOWN: Readonly<Record<EntryFormat, readonly string[]>> = {
  plain: ['key', 'value', 'keyBase64', 'valueBase64'],
  etcd: ['key', 'value', 'create_revision', 'mod_revision', 'version'],
  consul: ['key', 'value']
}

/** Maximum number of fields in an entry, besides those of `ignoreFields`. No format knows that many. */
export const MAX_FIELDS = 100

/** Fields that cannot be stored, with the source texts that say that nothing is lost. */
const UNSET: Readonly<Record<EntryFormat, ReadonlyMap<string, readonly string[]>>> = {
  plain: new Map(),
  etcd: new Map([['lease', ['0', '"0"']]]),
  consul: new Map([['flags', ['0']], ['namespace', ['""', '"default"']], ['partition', ['""', '"default"']]])
}

/**
 * Parses lines of JSON, a JSON array, or the output of `etcdctl get -w json` or `consul kv export`, in UTF-8 or UTF-16. Each entry has a
 * `key` and a `value`, or `keyBase64` and `valueBase64` for bytes that are not text. A value that is not a string is stored as its JSON
 * text, digit for digit, without the white space between tokens.
 *
 * It yields entries while it reads. To write nothing from a file that has a mistake, iterate over the whole file once before the import.
 *
 * @throws InvalidArgumentError with the line and the cause, if an entry cannot be stored as it is given
 */
export async function * parseEntries (
  source: AsyncIterable<Uint8Array | string>, options: ParseEntriesOptions = {}
): AsyncGenerator<ImportedEntry> {
  checkOptions(options, ['format', 'encoding', 'ignoreFields'], 'the options of parseEntries')
  const { format, encoding, ignoreFields = [] } = options
  if (format !== undefined) checkOneOf(format, Object.keys(KNOWN), undefined, 'format')
  if (!Array.isArray(ignoreFields)) throw new InvalidArgumentError(`ignoreFields must be an array of names, got ${describe(ignoreFields)}`)
  const pieces = textOf(source, new TextFileDecoder(encoding))
  try {
    yield * new EntryParser(new JsonSource(pieces), format, ignoreFields).entries()
  } finally {
    await pieces.return()
  }
}

async function * textOf (source: AsyncIterable<Uint8Array | string>, decoder: TextFileDecoder): AsyncGenerator<string, void> {
  try {
    for await (const piece of source) yield typeof piece === 'string' ? piece : decoder.decode(piece, { isLast: false })
    yield decoder.decode(new Uint8Array(0), { isLast: true })
  } catch (error) {
    if (!(error instanceof NotTextError)) throw error
    throw new InvalidArgumentError(`${error.message}, or name its encoding, such as --encoding windows-1252 (option encoding)`)
  }
}

/** An object of the file. `isOpen`: the reading stopped within it, after the opening bracket of etcd's `kvs`. */
interface ParsedObject { readonly line: number, readonly fields: SourceFields, readonly isOpen: boolean }

class EntryParser {
  constructor (
    private readonly json: JsonSource, private readonly format: EntryFormat | undefined, private readonly ignored: readonly string[]
  ) {}

  async * entries (): AsyncGenerator<ImportedEntry> {
    const { json } = this
    while (await json.read(() => json.peek()) !== undefined) {
      if (json.take('[')) {
        yield * this.#array()
        continue
      }
      const object = await json.read(() => this.#object(true))
      const { fields, isOpen } = object
      // The response of etcd has no `kvs` if no key was found.
      const isResponse = isOpen || (fields.get('header')?.includes('"cluster_id":') === true && !fields.has('key'))
      if (isResponse) yield * this.#etcdResponse(object)
      else yield this.#entry(object, this.format ?? formatOf(object, false))
    }
  }

  /** Reads the entries of an array, after its opening bracket. */
  async * #array (format = this.format): AsyncGenerator<ImportedEntry> {
    const { json } = this
    for (let more = await json.read(() => !json.take(']')); more; more = await json.read(() => json.hasMore(']'))) {
      const object = await json.read(() => this.#object(false))
      format ??= formatOf(object, true)
      yield this.#entry(object, format)
    }
  }

  /** Reads `kvs` entry by entry, because etcdctl writes all keys into one line. */
  async * #etcdResponse ({ line, fields, isOpen }: ParsedObject): AsyncGenerator<ImportedEntry> {
    const { json } = this
    const checkFields = (): void => { this.#checkFields(line, fields, name => ['header', 'kvs', 'count', 'more'].includes(name)) }
    checkFields()
    if (isOpen) {
      yield * this.#array(this.format ?? 'etcd')
      while (await json.read(() => json.hasMore('}'))) {
        await json.read(() => fields.set(json.name(fields), json.value()))
        checkFields()
      }
    }
    if (fields.get('more') === 'true' && !this.ignored.includes('more')) {
      throw new InvalidArgumentError(`Line ${line} has only some of the keys ("more": true): run etcdctl get without --limit, ` +
        'or accept that with --ignore-field more (option ignoreFields)')
    }
  }

  #object (mayBeResponse: boolean): ParsedObject {
    const { json } = this
    const isObject = json.take('{')
    const { line } = json
    if (!isObject) {
      json.value()
      throw incomplete(line)
    }
    const fields: SourceFields = new Map()
    for (let more = !json.take('}'); more; more = json.hasMore('}')) {
      if (fields.size === MAX_FIELDS + this.ignored.length) {
        throw new InvalidArgumentError(`Line ${line} has more than ${fields.size} fields: write each key as an entry of its own, ` +
          'such as {"key": "colour", "value": "green"}')
      }
      const name = json.name(fields)
      if (mayBeResponse && name === 'kvs' && !fields.has('key') && json.take('[')) {
        return { line, fields: fields.set(name, ''), isOpen: true }
      }
      fields.set(name, json.value())
    }
    return { line, fields, isOpen: false }
  }

  #entry (object: ParsedObject, format: EntryFormat): ImportedEntry {
    const { line, fields } = object
    const key = format === 'etcd' ? bytesOf(object, 'key') : plainField(object, 'key')
    // etcd leaves out an empty value.
    const isEmpty = format === 'etcd' && !fields.has('value')
    const value = format === 'plain' ? plainField(object, 'value') : isEmpty ? new Uint8Array(0) : bytesOf(object, 'value')
    if (key === undefined || key.length === 0 || value === undefined) throw incomplete(line, fields)
    this.#checkFields(line, fields, (name, source) => KNOWN[format].includes(name) || UNSET[format].get(name)?.includes(source) === true)
    return { key, value }
  }

  #checkFields (line: number, fields: SourceFields, isKnown: (name: string, source: string) => boolean): void {
    for (const [name, source] of fields) {
      if (isKnown(name, source) || this.ignored.includes(name)) continue
      throw new InvalidArgumentError(`Line ${line} has the field ${describe(name)}, which cannot be stored with a key: ` +
        `remove it, or leave it out with --ignore-field ${describe(name).slice(1, -1)} (option ignoreFields)`)
    }
  }
}

/** Recognizes the array that Consul writes. It refuses other entries from an export, because a script may have decoded them. */
function formatOf ({ line, fields }: ParsedObject, isInArray: boolean): EntryFormat {
  if (isInArray && /^\d+$/.test(fields.get('flags') ?? '')) return 'consul'
  const isConsul = fields.has('flags')
  if (!isConsul && !fields.has('create_revision') && !fields.has('mod_revision')) return 'plain'
  const [tool, format] = isConsul ? ['Consul', 'consul'] : ['etcd', 'etcd']
  throw new InvalidArgumentError(`Line ${line} looks like an entry of ${tool}, whose values are base64: ` +
    `decode them with --format ${format}, or store them as they are with --format plain (option format)`)
}

function plainField (object: ParsedObject, name: 'key' | 'value'): string | Uint8Array | undefined {
  const { line, fields } = object
  const source = fields.get(name)
  const encoded = `${name}Base64`
  // Programs that write all fields of a record give null for the unused one.
  if ((fields.get(encoded) ?? 'null') === 'null') return stringOf(source, line) ?? (name === 'value' ? source : undefined)
  if (source === undefined || source === 'null') return bytesOf(object, encoded)
  throw new InvalidArgumentError(`Line ${line} has both "${name}" and "${encoded}": remove one`)
}

/** Decodes base64 of either alphabet. Buffer alone would skip the characters that it does not know. */
function bytesOf ({ line, fields }: ParsedObject, name: string): Uint8Array | undefined {
  if (!fields.has(name)) return undefined
  const text = stringOf(fields.get(name), line)?.replace(/[\r\n]/g, '').replace(/==?$/, '')
  if (text !== undefined && !/[^\w+/-]/.test(text)) {
    const bytes = Buffer.from(text, 'base64')
    // An incomplete last group must have no bits that the decoder drops.
    const rest = text.slice(text.length - text.length % 4).replaceAll('+', '-').replaceAll('/', '_')
    if (Buffer.from(rest, 'base64').toString('base64url') === rest) return new Uint8Array(bytes)
  }
  throw new InvalidArgumentError(`Line ${line} has a "${name}" that is not base64: encode it, ` +
    'or give text in "key" and "value" with --format plain (option format)')
}

function incomplete (line: number, fields?: SourceFields): InvalidArgumentError {
  const names = [...fields?.keys() ?? []].slice(0, 8).map(describe).join(', ')
  return new InvalidArgumentError(`Line ${line} must have a key and a value, such as {"key": "colour", "value": "green"}, ` +
    `and the key must be a string that is not empty${names === '' ? '' : `. Its fields are ${names}`}`)
}
