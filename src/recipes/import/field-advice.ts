import { shorten } from '../../base/arguments.js'
import { shell } from '../../base/shell.js'

/** Names such as `base64`, `isBase64Encoded`, `content-encoding`, `value_b64` or `compressed`. */
const ENCODING_NAME =
  /base_?(16|32|58|64|85)|b64|encod|codec|charset|compress|gzip|zipped|encrypt|cipher|hex$|binary|^is_?bytes$|^(is_?)?enc$/i
/** The JSON text of a value that names an encoding. It marks a field with a vague name, such as `type` or `format`. */
const ENCODING_VALUE = /^"(base[ _-]?(16|32|58|64|85)[\w-]*|b64[\w-]*|hex|binary|bytes|gzip|deflate|zlib|zstd|brotli|snappy|lz4)"$/i
/** A JSON text that names an encoding in a nested field, or as the parameter of a media type. */
const ENCODING_WITHIN = /^[[{].*(encoding"|"(base[ _-]?64|b64|hex|gzip)")|;\s*base64\b/is
/** The JSON text of a value which says that its entry is not encoded. */
const NOT_ENCODED = /^(false|null|0|"(|0|false|no|none|identity|plain|raw|text|string|json|ascii|utf-?8)")$/i

/** Fields whose loss changes which keys exist, with the consequence. */
const CONSEQUENCES: ReadonlyArray<readonly [name: RegExp, consequence: string]> = [
  [/^(namespace|partition|db|database|bucket|table|tenant|prefix)$/i, 'Entries with the same key then overwrite each other'],
  [/^(is_?)?(deleted|removed|tombstone)(_?at)?$/i, 'Entries that are marked as deleted are then stored too'],
  [/^(lease$|p?ttl|expir)/i, 'The keys then do not expire']
]

/** Returns whether a field says how its entry is encoded. `source` is the JSON text of its value. */
const isAboutEncoding = (name: string, source: string): boolean =>
  ENCODING_NAME.test(name) || ENCODING_VALUE.test(source) || ENCODING_WITHIN.test(source)

/** Returns whether a field says that the key or the value of its entry is encoded. */
export const marksEncoded = (name: string, source: string): boolean => isAboutEncoding(name, source) && !NOT_ENCODED.test(source)

export const DECODE = 'rename "value" to "valueBase64" where it is base64 (likewise "key" to "keyBase64"), and decode any other encoding'

/** Returns the end of the sentence that refuses an unknown field: what to do about it. */
export function fieldAdvice (name: string, source: string, isPlain: boolean): string {
  // Also if this entry is not encoded, because the field would be left out of the later entries too.
  if (isAboutEncoding(name, source)) {
    return `it seems to say how an entry is encoded. First ${DECODE}. Then remove the field` +
      (isPlain ? '' : ', and use --format plain (option format)')
  }
  const consequence = CONSEQUENCES.find(([pattern]) => pattern.test(name))?.[1]
  // A type of "string" in this entry suggests other types in later ones.
  const isType = /^"[a-z]/i.test(source) && NOT_ENCODED.test(source)
  const condition = isType ? `if it names an encoding in a later entry, ${DECODE}. Otherwise ` : ''
  return `${condition}remove it, ` + shell`or leave it out with --ignore-field ${shorten(name, 60)} (option ignoreFields)` +
    (consequence === undefined ? '' : `. ${consequence}`)
}
