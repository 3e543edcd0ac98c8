import { InvalidArgumentError } from './errors.js'

/** The fields of an object. Each has the source text of its value, without the white space between tokens. */
export type SourceFields = Map<string, string>

/** Maximum length of a value that is read at once, in characters. No namespace accepts a longer one. */
const MAX_VALUE = 32 * 1024 * 1024
/** A value of this length is parsed again only after its text has doubled. Otherwise the time would grow with the square of its length. */
const LONG_VALUE = 64 * 1024
const MAX_DEPTH = 2_000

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

  /** Like `JSON.parse`, but refuses a field that is given twice and a string that UTF-8 cannot encode. */
  static parse (text: string): unknown {
    const source = new JsonSource()
    source.#text = text
    source.#isWhole = true
    const value = source.#value(0, true)
    if (source.peek() !== undefined) source.#expected('the end of the file')
    return JSON.parse(value)
  }

  /** Number of the current line. After {@link peek}, it is the line of the next token. */
  get line (): number { return this.#line }

  /** Runs `step`, which calls the other methods. If the text ends too early, waits for more and runs `step` again from the same place. */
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
  name (seen: SourceFields): string {
    const source = this.#name()
    const name = JSON.parse(source) as string
    if (seen.has(name)) throw new InvalidArgumentError(`Line ${this.#line} has the field ${source} twice: remove one`)
    return name
  }

  /** Reads a value. Returns its source text, without the white space between tokens. */
  value (): string { return this.#value(0, false) }

  #value (depth: number, isStrict: boolean): string {
    if (depth > MAX_DEPTH) throw new InvalidArgumentError(`Line ${this.#line} nests more than ${MAX_DEPTH} values: store it as a string`)
    if (this.peek() === '"') {
      const source = this.#string()
      if (isStrict) stringOf(source, this.#line)
      return source
    }
    const items: string[] = []
    if (this.take('[')) {
      for (let more = !this.take(']'); more; more = this.hasMore(']')) items.push(this.#value(depth + 1, isStrict))
      return `[${items.join(',')}]`
    }
    if (!this.take('{')) return this.#literal()
    const seen: SourceFields = new Map()
    for (let more = !this.take('}'); more; more = this.hasMore('}')) {
      const name = isStrict ? this.name(seen) : undefined
      items.push(`${name === undefined ? this.#name() : JSON.stringify(name)}:${this.#value(depth + 1, isStrict)}`)
      if (name !== undefined) seen.set(name, '')
    }
    return `{${items.join(',')}}`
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

  #literal (): string {
    const word = this.#match(WORD)
    if (this.#at + word.length === this.#text.length) this.#needMore()
    if (!LITERAL.test(word)) this.#expected('a value')
    this.#at += word.length
    return word
  }

  #match (pattern: RegExp): string {
    pattern.lastIndex = this.#at
    return pattern.exec(this.#text)?.[0] ?? ''
  }

  #expected (what: string, line = this.#line): never {
    const token = this.#match(WORD).slice(0, 20) || this.#text.charAt(this.#at)
    const found = token === '' ? 'the end of the file' : JSON.stringify(token)
    throw new InvalidArgumentError(`Line ${line} is not JSON: expected ${what}, found ${found}`)
  }

  #needMore (): void { if (!this.#isWhole) throw new IncompleteError() }

  async #load (): Promise<void> {
    const { length } = this.#text
    if (length > MAX_VALUE) throw new InvalidArgumentError(`Line ${this.#line} is too long for an entry`)
    do {
      const next = await this.pieces?.next()
      if (next === undefined || next.done === true) this.#isWhole = true
      else this.#text += next.value
    } while (!this.#isWhole && length > LONG_VALUE && this.#text.length <= Math.min(2 * length, MAX_VALUE))
  }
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
