import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { createSecureContext } from 'node:tls'
import { checkOptions } from '../../base/arguments.js'
import { emitWarning } from '../../base/warn.js'
import { Repeater } from '../../base/async/repeater.js'
import { escapeLine } from '../../base/escape-line.js'
import { decodeText } from '../../base/text-file.js'
import { InvalidArgumentError, messageOf } from '../../errors.js'
import type { HttpServerOptions } from '../../api/api.js'
import type { Clock } from '../../base/async/clock.js'

/** Time between two reads of the files, in ms. Unlike a watch, reads also see a link that is replaced, as in Kubernetes. */
const LOOK_MS = 1_000
const MAX_FILE_BYTES = 1 << 20

type Files = NonNullable<HttpServerOptions['tlsFiles']>

/** A certificate with its private key, in PEM format. */
export interface Pair { readonly cert: string | Buffer, readonly key: string | Buffer }

/** Checks a certificate and its key. The errors quote neither, because the key is a secret. */
export function checkPair (tls: NonNullable<HttpServerOptions['tls']>, option = 'tls'): Pair {
  for (const name of ['cert', 'key'] as const) {
    const text = Buffer.from(tls?.[name] ?? '').toString()
    if (text.trim() === '') {
      throw new InvalidArgumentError(`The certificate or the key in the option ${option} is empty: ` +
        `give both in PEM format, or leave out ${option}`)
    }
    if (text.includes('-----BEGIN')) continue
    const advice = option === 'tls' ? 'give the content of a PEM file, and not its name' : 'convert the file'
    throw new InvalidArgumentError(`${option}.${name} (--http-${name}) is not in PEM format: ${advice}`)
  }
  const pair = { cert: toPem(tls.cert), key: toPem(tls.key) }
  try {
    createSecureContext(pair)
    // TLS accepts a key of another type than the certificate's, and then fails each handshake.
    if (!new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key))) throw new Error('key values mismatch')
  } catch (cause) {
    const advice = hasOwnCertificateLater(pair)
      ? "the chain is in the wrong order. Put the server's own certificate first, and its issuers after it"
      : 'check that they belong together, are not swapped, and that the key has no passphrase'
    throw new InvalidArgumentError(
      `The certificate and the key in the option ${option} (--http-cert, --http-key) cannot be used (${messageOf(cause)}): ${advice}`,
      { cause })
  }
  return pair
}

function hasOwnCertificateLater ({ cert, key }: Pair): boolean {
  const chain = cert.toString().match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []
  try {
    return chain.findIndex(pem => new X509Certificate(pem).checkPrivateKey(createPrivateKey(key))) > 0
  } catch {
    // The caller reports what cannot be read.
    return false
  }
}

/** Checks the dates of the certificate that a server starts with. It only warns, because the group needs its node in any case. */
export function warnOfDates ({ cert }: Pair, now: number): void {
  const { validFrom, validTo } = new X509Certificate(cert)
  if (Date.parse(validFrom) <= now && now <= Date.parse(validTo)) return
  const fault = now < Date.parse(validFrom) ? `is valid only from ${validFrom}` : `has expired on ${validTo}`
  emitWarning(`The certificate of the gateway ${fault}, so clients refuse it: renew it, or check the clock`, 'RAFTMESH_CERTIFICATE')
}

/** The files of a certificate and its key, which another program renews. */
export class CertificateFiles {
  /** Contents of the two files at the last read, or the error of that read. */
  #seen: string
  /** Contents that were last used or refused. They are not checked again. */
  #judged: string
  /** The last pair that was not valid yet. */
  #early: string | undefined

  private constructor (private readonly files: Files, readonly first: Pair) { this.#seen = this.#judged = textOf(first) }

  /** @throws InvalidArgumentError if the files cannot be read or used */
  static async open (files: Files): Promise<CertificateFiles> {
    checkOptions(files, ['cert', 'key'], 'the option tlsFiles')
    const own = { cert: files.cert, key: files.key }
    return new CertificateFiles(own, checkPair(await readPair(own), 'tlsFiles'))
  }

  /** Calls `use` with each new pair that works, until the result is stopped. */
  follow (clock: Clock, use: (pair: Pair) => void): Repeater {
    const looks = new Repeater(clock, async () => {
      await this.#look(clock, use).catch((error: unknown) => { this.#warn(error) })
      return LOOK_MS
    }, error => { this.#warn(error) })
    looks.kick()
    return looks
  }

  async #look (clock: Clock, use: (pair: Pair) => void): Promise<void> {
    const found = await readPair(this.files).catch((error: unknown) => messageOf(error))
    const before = this.#seen
    this.#seen = typeof found === 'string' ? found : textOf(found)
    // The two files are written one after the other, so only two equal reads count.
    if (this.#seen !== before || this.#seen === this.#judged) return
    this.#judged = this.#seen
    if (typeof found === 'string') throw new InvalidArgumentError(found)
    const pair = checkPair(found, 'tlsFiles')
    const { validFrom, validTo } = new X509Certificate(pair.cert)
    if (Date.parse(validTo) < clock.wall()) throw new InvalidArgumentError(`The new one has expired on ${validTo}`)
    const wasEarly = this.#early === this.#seen
    if (Date.parse(validFrom) <= clock.wall()) return use(pair)
    // The next look judges it again.
    this.#early = this.#seen
    this.#judged = ''
    if (!wasEarly) throw new InvalidArgumentError(`The new one is valid only from ${validFrom}, and is used from then on`)
  }

  #warn (error: unknown): void {
    const message = `The gateway keeps its old certificate, and does not use the one in ${this.files.cert}. ${messageOf(error)}`
    emitWarning(escapeLine(message), 'RAFTMESH_CERTIFICATE')
  }
}

const readPair = async ({ cert, key }: Files): Promise<Pair> => ({ cert: await readPem(cert, 'cert'), key: await readPem(key, 'key') })

async function readPem (path: string, name: keyof Files): Promise<string> {
  if (typeof path !== 'string' || path.includes('-----BEGIN')) {
    throw new InvalidArgumentError(`tlsFiles.${name} must be the path of a file: pass the content of a file in the option tls`)
  }
  try {
    const file = await stat(path)
    if (!file.isFile() || file.size > MAX_FILE_BYTES) throw new Error(`${path} is no regular file of at most ${MAX_FILE_BYTES} bytes`)
    return await decodeText(await readFile(path))
  } catch (cause) {
    throw new InvalidArgumentError(`Cannot read tlsFiles.${name} (--http-${name}): ${messageOf(cause)}`, { cause })
  }
}

const textOf = ({ cert, key }: Pair): string => `${cert.toString()}\0${key.toString()}`
const toPem = (pem: string | Uint8Array): string | Buffer => typeof pem === 'string' ? pem : Buffer.from(pem)
