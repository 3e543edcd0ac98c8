import { concat } from './bytes.js'
import { InvalidArgumentError } from './errors.js'

/** A file has bytes that are no text in its encoding. */
export class NotTextError extends InvalidArgumentError { static override readonly name: string = 'NotTextError' }

/** Number of bytes that show the encoding of a file. */
const HEAD_BYTES = 4
const LINE_FEED = 0x0a

/**
 * Decodes a text file piece by piece, as editors and shells save it: UTF-8, or UTF-16 as `>` writes it in PowerShell. It drops a byte
 * order mark, and never replaces a byte that it cannot decode.
 */
export class TextFileDecoder {
  readonly #named: string | undefined
  #head: Uint8Array = new Uint8Array(0)
  #decoder: InstanceType<typeof TextDecoder> | undefined
  #line = 1

  /** @param encoding - encoding of a file without a byte order mark, such as `windows-1252` */
  constructor (encoding?: string) {
    try {
      this.#named = encoding === undefined ? undefined : new TextDecoder(encoding).encoding
    } catch (cause) {
      throw new InvalidArgumentError(`The encoding "${encoding}" is unknown: use a name such as windows-1252 or shift_jis`, { cause })
    }
  }

  /**
   * Returns the text of the next piece.
   *
   * @throws NotTextError with the number of the line
   */
  decode (piece: Uint8Array, { isLast }: { isLast: boolean }): string {
    if (this.#decoder === undefined) {
      piece = this.#head = concat(this.#head, piece)
      if (piece.length < HEAD_BYTES && !isLast) return ''
      this.#decoder = new TextDecoder(encodingOf(piece, this.#named), { fatal: true })
    }
    const { encoding } = this.#decoder
    const lineFeedBytes = encoding === 'utf-16le' ? 2 : 1
    let text = ''
    try {
      // Line by line, because the decoder does not tell where it fails. The first byte may complete a line feed of the previous piece.
      for (let from = 0, to = 1; from < piece.length;) {
        // Without `stream`, some versions of Node.js decode Windows-1252 as Latin-1, which has no euro sign.
        const part = this.#decoder.decode(piece.subarray(from, to), { stream: true })
        if (part.includes('\n')) this.#line++
        text += part
        from = to
        const lineFeed = piece.indexOf(LINE_FEED, from)
        to = lineFeed < 0 ? piece.length : lineFeed + lineFeedBytes
      }
      return isLast ? text + this.#decoder.decode() : text
    } catch {
      throw new NotTextError(`Line ${this.#line} is not ${encoding.toUpperCase()}: save the file as UTF-8`)
    }
  }
}

/**
 * Returns the text of a whole file; see {@link TextFileDecoder}.
 *
 * @throws NotTextError with the number of the line
 */
export function decodeText (bytes: Uint8Array): string { return new TextFileDecoder().decode(bytes, { isLast: true }) }

/** Like {@link decodeText}, but returns undefined for bytes that are no text. */
export function tryDecodeText (bytes: Uint8Array): string | undefined {
  try {
    return decodeText(bytes)
  } catch (error) {
    if (error instanceof NotTextError) return undefined
    throw error
  }
}

function encodingOf ([a, b, c, d]: Uint8Array, named: string | undefined): string {
  if ((a === 0xff && b === 0xfe && c === 0 && d === 0) || (a === 0 && b === 0 && c === 0xfe && d === 0xff)) {
    throw new NotTextError('Line 1 begins with the byte order mark of UTF-32: save the file as UTF-8')
  }
  if (a === 0xef && b === 0xbb && c === 0xbf) return 'utf-8'
  if (a === 0xff && b === 0xfe) return 'utf-16le'
  if (a === 0xfe && b === 0xff) return 'utf-16be'
  if (named !== undefined) return named
  // UTF-16 without a mark. Every file that is read here begins with ASCII.
  if (b === 0 && d === 0) return 'utf-16le'
  return a === 0 && c === 0 ? 'utf-16be' : 'utf-8'
}
