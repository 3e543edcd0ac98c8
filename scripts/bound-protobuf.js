// @ts-check
// Derives the bounds of each message from its schema, and adds them to the generated code: the limits of its lists, and for the command
// service the functions `size` and `replaceBytes`.

/**
 * `limit` is set for a list.
 *
 * @typedef {{ name: string, type: string, number: number, limit: number | undefined }} Field
 * @typedef {Map<string, Field[]>} Messages
 */

/** Maximum length of a list that has no comment "at most N" behind it. */
const DEFAULT_LIMIT = 65_536
/**
 * Size that is counted for each value of the decoder's budget, besides its content. It covers a tag and a length. And a sender that stays
 * within the 8 MiB of a frame thereby stays within MAX_FRAME_VALUES.
 */
const VALUE_BYTES = 16
/** The most bytes of a number with its tag. A uint64 has at most 53 bits here. */
const NUMBER_BYTES = 10
/** A message with more fields, such as Request, has few of them set. Looking for each of the others would take most of the time. */
const FEW_FIELDS = 12

const MESSAGE = /^message (\w+) {(?:}|([^]*?)^})/gm
const FIELD = /^ +(optional |repeated )?(\w+) (\w+) = (\d+).*?;(?: \/\/ at most (\d+))?/gm

/**
 * Returns the fields of each message of a .proto file.
 *
 * @param {string} text
 * @returns {Messages}
 */
export function messagesOf (text) {
  return new Map(text.matchAll(MESSAGE).map(([, message, body = '']) => [
    message,
    body.matchAll(FIELD).map(([, rule, type, name, number, limit = DEFAULT_LIMIT]) => ({
      name: name.replace(/_(\w)/g, (_, letter) => letter.toUpperCase()),
      type,
      number: Number(number),
      limit: rule === 'repeated ' ? Number(limit) : undefined
    })).toArray()
  ]))
}

/**
 * Returns the code with the bounds. Throws if protons has found a field that `messagesOf` has not, which would have no bound.
 *
 * @param {string} code
 * @param {{ path: string, text: string }} schema
 */
export function boundMessages (code, { path, text }) {
  const messages = messagesOf(text)
  return code.replace(/^(export namespace (\w+) {\n)([^]*?)^}/gm, (all, head, message, body) => {
    const fields = messages.get(message)
    if ((body.match(/^ +case \d+:/gm)?.length ?? 0) !== (fields?.length ?? 0)) {
      throw new Error(`Cannot bound ${message} of ${path}: write one field a line, and use no map or nested message`)
    }
    if (fields === undefined) return all
    const limits = fields.filter(({ limit }) => limit !== undefined).map(({ name, limit }) => `${name}: ${limit}`)
    return head + (limits.length === 0 ? '' : `  export const limits = { ${limits.join(', ')} }\n\n`) +
      body.replace(/'Decode error - repeated field "(\w+)".*'/g, `\`${message}.$1 has too many elements, the limit is \${limits.$1}\``)
        .replace(/opts\.limits\?\.\w+ != null && (.*)opts\./g, '$1') +
      (path.endsWith('command.proto') ? size(message, messages) + replaceBytes(message, messages) : '') + '}'
  })
}

/**
 * Writes the function that returns the most bytes that a message can take in a frame.
 *
 * @param {string} message
 * @param {Messages} messages
 */
function size (message, messages) {
  /** @type {(type: string, value: string) => string} */
  const sizeOf = (type, value) => {
    if (type === 'bytes') return `${VALUE_BYTES} + ${value}.byteLength`
    if (type === 'string') return `${VALUE_BYTES} + 3 * ${value}.length`
    return messages.has(type) ? `${type}.size(${value})` : `${NUMBER_BYTES}`
  }
  const steps = forFields(messages.get(message) ?? [], ({ name, type, limit }) => limit === undefined
    ? `bytes += ${sizeOf(type, `obj.${name}`)}`
    : `for (const value of obj.${name}) bytes += ${VALUE_BYTES} + ${sizeOf(type, 'value')}`)
  return `\n  export function size (obj: Partial<${message}>): number {\n    let bytes = ${VALUE_BYTES}\n${steps}    return bytes\n  }\n`
}

/**
 * Writes the function that replaces each byte array in a message, if the message can have one.
 *
 * @param {string} message
 * @param {Messages} messages
 */
function replaceBytes (message, messages) {
  /** @type {(field: Field) => boolean} */
  const hasBytes = ({ type }) => type === 'bytes' || messages.get(type)?.some(hasBytes) === true
  const fields = messages.get(message) ?? []
  if (!fields.some(hasBytes)) return ''
  const steps = forFields(fields, field => {
    const { name, type, limit } = field
    if (!hasBytes(field)) return undefined
    if (type === 'bytes') return `obj.${name} = ${limit === undefined ? `replace(obj.${name})` : `obj.${name}.map(value => replace(value))`}`
    const call = `${type}.replaceBytes`
    return limit === undefined ? `${call}(obj.${name}, replace)` : `for (const value of obj.${name}) ${call}(value, replace)`
  })
  const parameters = `obj: ${message}, replace: (bytes: Uint8Array) => Uint8Array`
  return `\n  export function replaceBytes (${parameters}): ${message} {\n${steps}    return obj\n  }\n`
}

/**
 * Writes code that runs a statement for each field that is set.
 *
 * @param {Field[]} fields
 * @param {(field: Field) => string | undefined} statementOf
 */
function forFields (fields, statementOf) {
  const isWide = fields.length > FEW_FIELDS
  const lines = fields.map(field => {
    const statement = statementOf(field)
    if (statement === undefined) return ''
    const step = `if (obj.${field.name} != null) ${statement}`
    return isWide ? `        case '${field.name}': ${step}; break\n` : `    ${step}\n`
  }).join('')
  return isWide ? `    for (const key in obj) {\n      switch (key) {\n${lines}      }\n    }\n` : lines
}
