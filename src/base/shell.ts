import { escapeLine } from './escape-line.js'

const PLAIN = /^[\w@%+:,./-][\w@%+:,./=-]*$/
/**
 * Characters that get a backslash, outside of the single quotes. Messages show a command in double quotes, and a reader may paste those
 * too. In fish, a backslash also counts within single quotes.
 */
const ACTIVE = /(['"$`!]|\\(?!\w))/

/**
 * Tag for a command that a message advises, or for a part of one. A POSIX shell and the command line read each value unchanged, as one
 * argument. Write the options before a positional value that may begin with a dash, because `--` is put before such a value.
 *
 * The libraries for quoting leave dashes and control characters as they are, and the command line starts without any package.
 */
export function shell (texts: TemplateStringsArray, ...values: ReadonlyArray<string | number>): string {
  let line = texts[0]
  let hasOptions = true
  for (const [i, value] of values.map(String).entries()) {
    if (hasOptions && value.startsWith('-') && line.endsWith(' ')) {
      hasOptions = /--[a-z-]+ $/.test(line)
      line = hasOptions ? `${line.slice(0, -1)}=` : `${line}-- `
    }
    line += wordOf(value) + texts[i + 1]
  }
  return line
}

function wordOf (text: string): string {
  if (PLAIN.test(text)) return text
  if (escapeLine(text) !== text) return printedWord(text)
  return text.split(ACTIVE).map((part, i) => i % 2 === 1 ? `\\${part}` : part && `'${part}'`).join('') || "''"
}

/** Writes control characters in a form that survives a terminal. `$(…)` drops line feeds at the end, and not every `sh` knows `$'…'`. */
function printedWord (text: string): string {
  const head = text.replace(/\n+$/, '')
  const octal = (found: string): string => [...Buffer.from(found)].map(byte => `\\${byte.toString(8).padStart(3, '0')}`).join('')
  return `"$(printf '${head.replace(/^-|[^\w ./-]/gu, octal)}')"${"$'\\n'".repeat(text.length - head.length)}`
}
