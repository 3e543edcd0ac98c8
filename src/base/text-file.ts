import { concat, copyOf } from './bytes.js'
import { InvalidArgumentError } from '../errors.js'

/** A file has bytes that are no text in its encoding. */
export class NotTextError extends InvalidArgumentError { static override readonly name: string = 'NotTextError' }

/** Number of bytes that show the encoding of a file. */
const HEAD_BYTES = 4
const LINE_FEED = 0x0a
/** Number of bytes that are decoded at once. A block with a mistake is decoded again, byte by byte. */
const BLOCK_BYTES = 64 * 1024
/** Without `stream`, some versions of Node.js decode Windows-1252 as Latin-1, which has no euro sign. */
const STREAM = { stream: true }

type Decoder = InstanceType<typeof TextDecoder>

/**
 * Decodes a text file piece by piece, as editors and shells save it: UTF-8, or UTF-16 as `>` writes it in PowerShell. It drops a byte
 * order mark, and never replaces a byte that it cannot decode.
 */
export class TextFileDecoder {
  readonly #named: string | undefined
  #head: Uint8Array = new Uint8Array(0)
  /** `behind` gets each block after `ahead`. So if `ahead` fails, `behind` still has the state from before that block. */
  #decoders: { readonly ahead: Decoder, readonly behind: Decoder } | undefined
  #line = 1
  #isMarked = false

  /** @param encoding - encoding of a file without a byte order mark, such as `windows-1252` */
  constructor (encoding?: string) {
    try {
      this.#named = encoding === undefined ? undefined : new TextDecoder(encoding).encoding
    } catch (cause) {
      throw new InvalidArgumentError(`The encoding "${encoding}" is unknown: use a name such as windows-1252 or shift_jis`, { cause })
    }
  }

  /** Whether the file begins with a byte order mark. The encoding that was named then has no effect. */
  get isMarked (): boolean { return this.#isMarked }

  /**
   * Returns the text of the next piece.
   *
   * @throws NotTextError with the number of the line
   */
  decode (piece: Uint8Array, { isLast }: { isLast: boolean }): string {
    if (this.#decoders === undefined) {
      if (this.#head.length > 0) piece = concat(this.#head, piece)
      if (piece.length < HEAD_BYTES && !isLast) {
        this.#head = copyOf(piece)
        return ''
      }
      const marked = markedEncoding(piece)
      this.#isMarked = marked !== undefined
      if (marked === 'utf-32') throw new NotTextError('Line 1 begins with the byte order mark of UTF-32: save the file as UTF-8')
      const encoding = marked ?? this.#named ?? unmarkedEncoding(piece)
      this.#decoders = { ahead: new TextDecoder(encoding, { fatal: true }), behind: new TextDecoder(encoding, { fatal: true }) }
    }
    const { ahead, behind } = this.#decoders
    let text = ''
    let block = piece
    try {
      for (let from = 0; from < piece.length; from += BLOCK_BYTES) {
        block = piece.subarray(from, from + BLOCK_BYTES)
        const part = ahead.decode(block, STREAM)
        behind.decode(block, STREAM)
        for (let i = 0; i < part.length; i++) if (part.charCodeAt(i) === LINE_FEED) this.#line++
        text += part
      }
      block = new Uint8Array(0)
      return isLast ? text + ahead.decode() : text
    } catch {
      const line = this.#line + linesBeforeFailure(behind, block)
      throw new NotTextError(`Line ${line} is not ${ahead.encoding.toUpperCase()}: save the file as UTF-8`)
    }
  }
}

/** Returns the number of line feeds before the first byte that cannot be decoded. A decoder does not tell where it fails. */
function linesBeforeFailure (decoder: Decoder, block: Uint8Array): number {
  let lines = 0
  for (let at = 0; at < block.length; at++) {
    try {
      if (decoder.decode(block.subarray(at, at + 1), STREAM).includes('\n')) lines++
    } catch {
      break
    }
  }
  return lines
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

function markedEncoding ([a, b, c, d]: Uint8Array): string | undefined {
  if ((a === 0xff && b === 0xfe && c === 0 && d === 0) || (a === 0 && b === 0 && c === 0xfe && d === 0xff)) return 'utf-32'
  if (a === 0xef && b === 0xbb && c === 0xbf) return 'utf-8'
  if (a === 0xff && b === 0xfe) return 'utf-16le'
  return a === 0xfe && b === 0xff ? 'utf-16be' : undefined
}

function unmarkedEncoding ([a, b, c, d]: Uint8Array): string {
  // UTF-16 without a mark. Every file that is read here begins with ASCII.
  if (b === 0 && d === 0) return 'utf-16le'
  return a === 0 && c === 0 ? 'utf-16be' : 'utf-8'
}
