// @ts-check
// The changes that scripts/generate-protobuf.js makes to the code of protons.
import { boundMessages } from './bound-protobuf.js'

/**
 * `needs` matches a schema for which protons writes the code to change. Without it, every schema has such code.
 *
 * @typedef {{ name: string, find: RegExp, replace: string | ((...match: string[]) => string), needs?: RegExp }} Rewrite
 */

/** @type {Rewrite[]} */
const rewrites = [
  // Encoded bytes may lie in any kind of buffer, not only in an ArrayBuffer.
  { name: 'any buffer', find: /Uint8Array<ArrayBuffer>/g, replace: 'Uint8Array' },
  // protons makes an empty Buffer for each field of bytes and a codec for each use of an enum. That was a third of the cost of decoding.
  { name: 'no import of alloc', find: /import { alloc as uint8ArrayAlloc } from .*\n/, replace: '', needs: /^\s*bytes\s|[{;]\s*bytes\s/m },
  { name: 'shared empty bytes', find: /uint8ArrayAlloc\(0\)/g, replace: 'noBytes', needs: /^\s*bytes\s|[{;]\s*bytes\s/m },
  {
    name: 'cached codecs of enums',
    find: /(export const codec = \(\): Codec<\w+> => {\n\s+return )(enumeration<)/g,
    replace: 'let _codec\n  $1_codec ??= $2',
    needs: /^\s*enum\s/m
  },
  { name: 'declaration of noBytes', find: /\n\nexport interface/, replace: '\n\nconst noBytes = new Uint8Array(0)\n\nexport interface' },
  // The streaming decoders and their event types, half of the code, have no caller.
  { name: 'no streaming decoders', find: /\n {6}}, function \* \(reader[\s\S]*?\n {6}}\)\n/g, replace: '\n      })\n' },
  { name: 'no event types', find: /\n {2}export interface \w+FieldEvent {[\s\S]*?\n {2}}\n/g, replace: '' },
  { name: 'no stream functions', find: /\n {2}export function stream [\s\S]*?\n {2}}\n/g, replace: '' },
  { name: 'no import of streamMessage', find: /, streamMessage }/, replace: ' }' },
  // The limits of lists come from the schema, and not from the caller.
  { name: 'no limits for nested messages', find: /, {\n +limits: .*\n +}\)/g, replace: ')' },
  { name: 'no options of decode', find: /, opts\?: DecodeOptions<\w+>(.*\n.*), opts\)/g, replace: '$1)' },
  { name: 'no import of DecodeOptions', find: /, DecodeOptions }/, replace: ' }' }
]

/** The schemas of the link and the command stream, whose frames are on the path of every call. */
const FRAME_SCHEMAS = /(transport|command)\.proto$/

const ENUMS = /^\s*enum\s/m
/** @type {Record<string, (value: string) => string>} */
const TO_VARINT = { uint64Number: v => v, uint32: v => `${v} >>> 0`, bool: v => `${v} ? 1 : 0`, sint32: v => `((${v} << 1) ^ (${v} >> 31)) >>> 0` }
const VARINT = '(reader.varint ?? reader.wrongType())'
/** @type {Record<string, string>} */
const FROM_VARINT = {
  uint64Number: VARINT, uint32: `${VARINT} >>> 0`, bool: `${VARINT} !== 0`, sint32: `(${VARINT} >>> 1) ^ -(reader.varint & 1)`
}

/**
 * Makes each message type a pair of functions over FrameWriter and FrameReader, which take a field in one call.
 *
 * @type {Rewrite[]}
 */
const frameRewrites = [
  {
    name: 'imports for frames',
    find: /import {.*} from 'protons-runtime'\nimport type { Codec }.*\nimport type { Uint8ArrayList }.*\n/,
    replace: `import { FrameReader, mapEnum } from '../../stream/reader.js'
import { encodeFrame } from '../../stream/writer.js'
import type { FrameWriter } from '../../stream/writer.js'
`
  },
  { name: 'no codecs of enums', find: /export namespace \w+ {\n {2}let _codec\n.*\n.*enumeration<.*\n {2}}\n}\n\n/g, replace: '', needs: ENUMS },
  { name: 'no lengths in messages', find: /\n+ +if \(opts\.lengthDelimited !== false\) {\n.*\n +}/g, replace: '' },
  {
    name: 'functions for codecs',
    find: / {2}let _codec: Codec<(\w+)>\n\n.*\n.*\n.*\(obj, w, opts = {}\) => {\n+?([^]*?) {6}}, \(reader, length, opts = {}\) => {\n([^]*?) {6}}\)\n {4}}\n\n {4}return _codec\n/g,
    replace: (_, type, write, read) => `  export function write (obj: Partial<${type}>, w: FrameWriter): void {\n${outdent(write)}  }\n\n` +
      `  export function read (reader: FrameReader, end: number): ${type} {\n${outdent(read)}`
  },
  { name: 'encode', find: /encodeMessage\(obj, (\w+)\.codec\(\)\)/g, replace: 'encodeFrame($1, obj).slice()' },
  { name: 'decode', find: / \| Uint8ArrayList(.*\n +return )decodeMessage\(buf, (\w+)\.codec\(\)\)/g, replace: '$1$2.read(new FrameReader(buf), buf.length)' },
  { name: 'read nested messages', find: /\.codec\(\)\.decode\(reader, reader\.uint32\(\)\)/g, replace: '.read(reader, reader.enter())' },
  { name: 'read enums', find: /(\w+)\.codec\(\)\.decode\(reader\)/g, replace: `mapEnum(__$1Values, ${VARINT})`, needs: ENUMS },
  { name: 'read whole fields', find: / +const end = .*\n\n(.*\n) +const tag = .*\n\n( +)switch \(tag >>> 3\)/g, replace: '$1$2switch (reader.next(end))' },
  { name: 'no skipping', find: / +default: {\n +reader\.skipType.*\n +break\n +}\n/g, replace: '' },
  { name: 'read numbers', find: /reader\.(uint64Number|uint32|bool|sint32)\(\)/g, replace: (_, type) => FROM_VARINT[type] },
  { name: 'errors of limits', find: /new MaxLengthError/g, replace: 'new RangeError' },
  { name: 'count elements', find: /^( +)obj\.\w+\.push\(/gm, replace: '$1reader.count()\n$&' },
  {
    name: 'write nested messages and enums',
    find: /w\.uint32\((\d+)\)\n +(\w+)\.codec\(\)\.encode\((.*), w\)/g,
    replace: (_, tag, type, value) => Number(tag) % 8 === 0 ? `w.varint(${tag}, mapEnum(__${type}Values, ${value}))` : `w.message(${tag}, ${type}, ${value})`
  },
  {
    name: 'write other fields',
    find: /w\.uint32\((\d+)\)\n +w\.(bytes|string|uint64Number|uint32|bool|sint32)\((.*)\)/g,
    replace: (_, tag, type, value) => type in TO_VARINT ? `w.varint(${tag}, ${TO_VARINT[type](value)})` : `w.${type}(${tag}, ${value})`
  }
]

/** @param {string} lines */
const outdent = lines => lines.replace(/^\n+/, '').replace(/^ {4}/gm, '')

/** A call that FrameWriter or FrameReader does not have, as for a new type of field. */
const UNKNOWN_CALL = /\bw\.(?!varint|bytes|string|message)\w+\(|\breader\.(?!next|count|bytes|string|enter|wrongType)\w+\(|\.codec\(\)/

/**
 * Returns the changed code. Throws if a rewrite does not match, because a new version of protons would otherwise undo it unnoticed.
 *
 * @param {string} code - the output of protons
 * @param {{ path: string, text: string }} schema - the .proto file that it was made from
 */
export function rewrite (code, schema) {
  const hasFrames = FRAME_SCHEMAS.test(schema.path)
  for (const { name, find, replace, needs } of hasFrames ? [...rewrites, ...frameRewrites] : rewrites) {
    const changed = code.replace(find, /** @type {string} */ (replace))
    if (changed === code && needs?.test(schema.text) !== false) {
      throw new Error(`The rewrite "${name}" does not match the code for ${schema.path}: adapt scripts/rewrite-protobuf.js to this protons`)
    }
    code = changed
  }
  const unknown = hasFrames ? UNKNOWN_CALL.exec(code) : null
  if (unknown !== null) throw new Error(`The code for ${schema.path} calls ${unknown[0]}: add that type of field to scripts/rewrite-protobuf.js`)
  return boundMessages(code, schema)
}
