// @ts-check
// The changes that scripts/generate-protobuf.js makes to the code of protons.

/**
 * `needs` matches a schema for which protons writes the code to change. Without it, every schema has such code.
 *
 * @type {Array<{ name: string, find: RegExp, replace: string, needs?: RegExp }>}
 */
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
  { name: 'no import of streamMessage', find: /, streamMessage }/, replace: ' }' }
]

/**
 * Returns the changed code. Throws if a rewrite does not match, because a new version of protons would otherwise undo it unnoticed.
 *
 * @param {string} code - the output of protons
 * @param {{ path: string, text: string }} schema - the .proto file that it was made from
 */
export function rewrite (code, schema) {
  for (const { name, find, replace, needs } of rewrites) {
    const changed = code.replace(find, replace)
    if (changed === code && needs?.test(schema.text) !== false) {
      throw new Error(`The rewrite "${name}" does not match the code for ${schema.path}: adapt scripts/rewrite-protobuf.js to this protons`)
    }
    code = changed
  }
  return code
}
