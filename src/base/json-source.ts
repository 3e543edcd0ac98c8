import { quote } from './arguments.js'
import { isExact } from './json.js'
import { InvalidArgumentError } from '../errors.js'
import { HIDDEN, hideSecrets } from '../secrets.js'

/** The fields of an object. Each has the source text of its value, without the white space between tokens. */
export type SourceFields = Map<string, string>

/** Maximum length of a value that is read at once, in characters. No namespace accepts a longer one. */
export const MAX_ENTRY_LENGTH = 32 * 1024 * 1024
/** A value of this length is parsed again only after its text has doubled. Otherwise the time would grow with the square of its length. */
const LONG_VALUE = 64 * 1024
/** Maximum number of arrays and objects within each other. It is more than `JSON.stringify` can write. */
export const MAX_DEPTH = 10_000
/** Number of short strings that are joined at once. Millions of them would take many times the memory of their text. */
const JOINED_PARTS = 4_096

const SPACE = /\s/
const WORD = /[\w.+-]*/y
const LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/
/** The characters of a string up to the next quote, backslash or control character. */
const PLAIN = /[ !#-[\]-\uffff]*/y
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y
const LONGEST_ESCAPE = 6

/** The text ends within a value, and more of it will come. */
class IncompleteError extends Error {}

/**
 * Reads JSON and keeps the source text of its values. `JSON.parse` rounds long numbers, drops the first of two fields with the same name,
 * and does not name the line of a mistake. All methods throw InvalidArgumentError with the line.
 */
export class JsonSource {
  #text = ''
  #at = 0
  #line = 1
  #isWhole = false

  /** @param pieces - the text, for {@link read} */
  constructor (private readonly pieces?: AsyncIterator<string>) {}

  /** Like `JSON.parse`, but refuses a field that is given twice, a string that UTF-8 cannot encode and a number that it would round. */
  static parse (text: string): unknown {
    const source = new JsonSource()
    source.#text = text
    source.#isWhole = true
    source.#skipValue(true)
    if (source.peek() !== undefined) source.#expected('the end of the file')
    return JSON.parse(withoutSpace(text))
  }

  /** Number of the current line. After {@link peek}, it is the line of the next token. */
  get line (): number { return this.#line }

  /** Runs `step`, which calls the other methods. If the text ends too early, waits for more and repeats `step` from the same position. */
  async read<T> (step: () => T): Promise<T> {
    while (true) {
      const [at, line] = [this.#at, this.#line]
      try {
        return step()
      } catch (error) {
        if (!(error instanceof IncompleteError)) throw error
      }
      this.#text = this.#text.slice(at)
      this.#at = 0
      this.#line = line
      await this.#load()
    }
  }

  /** Returns the first character of the next token, or undefined at the end of the file. */
  peek (): string | undefined {
    for (; this.#at < this.#text.length; this.#at++) {
      const character = this.#text[this.#at]
      if (character === '\n') this.#line++
      else if ((character > ' ' && character <= '~') || !SPACE.test(character)) return character
    }
    this.#needMore()
    return undefined
  }

  /** Reads the next token if it is `character`. Returns whether it was. */
  take (character: string): boolean {
    if (this.peek() !== character) return false
    this.#at++
    return true
  }

  /** Reads the comma or the closing bracket after an item. Returns whether another item follows. */
  hasMore (close: ']' | '}'): boolean {
    // A missing comma belongs to the line of the item before it.
    const line = this.#line
    if (this.take(',')) return true
    return this.take(close) ? false : this.#expected(`"," or "${close}"`, line)
  }

  /** Reads the name of a field, and its colon. Refuses a name that `seen` has. */
  name (seen: Pick<SourceFields, 'has'>): string {
    const name = JSON.parse(this.#name()) as string
    if (seen.has(name)) throw new InvalidArgumentError(`Line ${this.#line} has the field ${quote(name)} twice: remove one`)
    return name
  }

  /** Reads a value. Returns its source text, without the white space between tokens. */
  value (): string {
    this.peek()
    const start = this.#at
    this.#skipValue(false)
    return withoutSpace(this.#text.slice(start, this.#at))
  }

  /** Checks a value without building it. It does not recurse, so no depth can overflow the stack. */
  #skipValue (isStrict: boolean): void {
    const closers: Array<']' | '}'> = []
    const names: Array<Set<string>> = []
    do {
      if (closers.at(-1) === '}') {
        if (isStrict) names[names.length - 1].add(this.name(names[names.length - 1]))
        else this.#name()
      }
      const close = this.take('[') ? ']' : this.take('{') ? '}' : undefined
      if (close === undefined) this.#skipScalar(isStrict)
      else if (closers.length === MAX_DEPTH) {
        throw new InvalidArgumentError(`Line ${this.#line} nests more than ${MAX_DEPTH} values: store it as a string`)
      } else if (!this.take(close)) {
        closers.push(close)
        if (isStrict && close === '}') names.push(new Set())
        continue
      }
      while (closers.length > 0 && !this.hasMore(closers[closers.length - 1])) if (closers.pop() === '}') names.pop()
    } while (closers.length > 0)
  }

  #skipScalar (isStrict: boolean): void {
    if (this.peek() !== '"') this.#literal(isStrict)
    else if (isStrict) stringOf(this.#string(), this.#line)
    else this.#string()
  }

  #name (): string {
    if (this.peek() !== '"') this.#expected('a name in double quotes')
    const source = this.#string()
    return this.take(':') ? source : this.#expected('":"')
  }

  #string (): string {
    const start = this.#at++
    while (true) {
      this.#at += this.#match(PLAIN).length
      if (this.#text[this.#at] === '"') return this.#text.slice(start, ++this.#at)
      const { length } = this.#match(ESCAPE)
      if (length === 0) break
      this.#at += length
    }
    if (this.#at + LONGEST_ESCAPE > this.#text.length) this.#needMore()
    if (this.#text[this.#at] !== '\\') this.#expected('the closing quote of a string')
    throw new InvalidArgumentError(`Line ${this.#line} is not JSON: a string has an unknown escape. Write a backslash as \\\\`)
  }

  #literal (isStrict: boolean): void {
    const word = this.#match(WORD)
    if (this.#at + word.length === this.#text.length) this.#needMore()
    if (!LITERAL.test(word)) this.#expected('a value')
    if (isStrict && /\d/.test(word) && !isExact(word)) {
      throw new InvalidArgumentError(`Line ${this.#line} has a number that would become ${Number(word)}: write it as a string`)
    }
    this.#at += word.length
  }

  #match (pattern: RegExp): string {
    pattern.lastIndex = this.#at
    return pattern.exec(this.#text)?.[0] ?? ''
  }

  #expected (what: string, line = this.#line): never {
    const token = this.#match(WORD).slice(0, 20) || this.#text.charAt(this.#at)
    const isSecret = hideSecrets(this.#text.slice(this.#at, this.#at + 200)).startsWith(HIDDEN)
    const found = token === '' ? 'the end of the file' : JSON.stringify(isSecret ? HIDDEN : token)
    throw new InvalidArgumentError(`Line ${line} is not JSON: expected ${what}, found ${found}`)
  }

  #needMore (): void { if (!this.#isWhole) throw new IncompleteError() }

  async #load (): Promise<void> {
    const { length } = this.#text
    if (length > MAX_ENTRY_LENGTH) {
      throw new InvalidArgumentError(`Line ${this.#line} is too long for an entry: it may have at most ${MAX_ENTRY_LENGTH} characters`)
    }
    do {
      const next = await this.pieces?.next()
      if (next === undefined || next.done === true) this.#isWhole = true
      else this.#text += next.value
    } while (!this.#isWhole && length > LONG_VALUE && this.#text.length <= Math.min(2 * length, MAX_ENTRY_LENGTH))
  }
}

/** Removes the white space between the tokens of valid JSON. */
function withoutSpace (json: string): string {
  if (!SPACE.test(json)) return json
  let text = ''
  let parts: string[] = []
  let from = 0
  let isInString = false
  for (let at = 0; at < json.length; at++) {
    const character = json[at]
    if (character === '"') isInString = !isInString
    else if (character === '\\') at++
    else if (!isInString && (character <= ' ' || character > '~')) {
      if (at > from) parts.push(json.slice(from, at))
      from = at + 1
      if (parts.length < JOINED_PARTS) continue
      text += parts.join('')
      parts = []
    }
  }
  return text + parts.join('') + json.slice(from)
}

/**
 * Returns the string that the source text of a value stands for, or undefined if the value is no string.
 *
 * @throws InvalidArgumentError if UTF-8 cannot encode it, so that it would be stored with U+FFFD
 */
export function stringOf (source: string | undefined, line: number): string | undefined {
  if (source?.[0] !== '"') return undefined
  const text = JSON.parse(source) as string
  if (text.isWellFormed()) return text
  throw new InvalidArgumentError(`Line ${line} has half of a surrogate pair, which UTF-8 cannot encode: complete or remove it`)
}
