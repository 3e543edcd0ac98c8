/** Converts between a stored text and the text in a box. */

/** A box turns each CR into an LF. So these are the forms in which it can hold a value: the `stored` characters are `shown` as others. */
const FORMS = [
  { stored: '\n', shown: '\n' },
  { stored: '\r\n', shown: '\n' },
  { stored: '\r', shown: '␍', note: 'This value has several kinds of line ends. ␍ stands for a carriage return' }
]

export const toBox = (value, { stored, shown }) => value.replaceAll(stored, shown)
export const fromBox = (text, { stored, shown }) => text.replaceAll(shown, stored)

/** Returns the form in which a box returns a value unchanged, or undefined if there is none. */
export const formOf = value => FORMS.find(form => !toBox(value, form).includes('\r') && fromBox(toBox(value, form), form) === value)

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|\s+/g
/** Bounded, because the spaces would grow with the square of the depth. */
const MAX_INDENT = 32

/** Indents JSON, and changes nothing but its white space. `JSON.stringify` would round numbers, and drop or reorder fields. */
export function indented (text) {
  try {
    JSON.parse(text)
  } catch {
    return text
  }
  let depth = 0
  const newLine = step => `\n${'  '.repeat(Math.min(depth += step, MAX_INDENT))}`
  return text.replace(TOKEN, token => {
    if (token === '[' || token === '{') return token + newLine(1)
    if (token === ']' || token === '}') return newLine(-1) + token
    if (token === ',') return token + newLine(0)
    if (token === ':') return ': '
    return token.startsWith('"') ? token : token.replace(/\s/g, '')
  })
}
