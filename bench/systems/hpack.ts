/** First index of the dynamic table, whose newest entry comes first (RFC 7541 §2.3.3). */
const DYNAMIC = 62
// Indexes in the static table (RFC 7541, appendix A).
const METHOD_POST = 0x80 | 3
const SCHEME_HTTP = 0x80 | 6
const AUTHORITY = 1
const PATH = 4
const CONTENT_TYPE = 31

/** Encodes a string of less than 127 bytes without Huffman coding. */
const text = (value: string): Buffer => Buffer.concat([Buffer.from([value.length]), Buffer.from(value, 'latin1')])

/**
 * Encodes the headers of gRPC requests on one connection. As with any real client, a header that was sent before is in the peer's dynamic
 * table, and takes only one byte. So the header blocks must be sent in the order in which they were created.
 */
export class RequestHeaders {
  readonly #sent: string[] = []
  readonly #blocks = new Map<string, { block: Buffer, tableSize: number }>()

  constructor (readonly authority: string) {}

  /** Returns the headers of a POST request to `path`. */
  block (path: string): Buffer {
    const known = this.#blocks.get(path)
    // Each new entry changes the indexes of the earlier ones, so a block is only valid for the table size at which it was created.
    if (known?.tableSize === this.#sent.length) return known.block
    const fresh = Buffer.concat([
      Buffer.from([METHOD_POST, SCHEME_HTTP]),
      this.#field(PATH, path), this.#field(AUTHORITY, this.authority), this.#field(CONTENT_TYPE, 'application/grpc'), this.#field(0, 'trailers', 'te')
    ])
    if (fresh.length === 6) this.#blocks.set(path, { block: fresh, tableSize: this.#sent.length })
    return fresh
  }

  #field (nameIndex: number, value: string, name?: string): Buffer {
    const at = this.#sent.indexOf(`${nameIndex} ${value}`)
    if (at !== -1) return Buffer.from([0x80 | DYNAMIC + this.#sent.length - 1 - at])
    this.#sent.push(`${nameIndex} ${value}`)
    // A literal header field with incremental indexing (§6.2.1).
    return Buffer.concat([Buffer.from([0x40 | nameIndex]), ...(name === undefined ? [] : [text(name)]), text(value)])
  }
}
