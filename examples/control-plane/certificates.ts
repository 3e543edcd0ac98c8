import { createPrivateKey, sign, verify, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { noise } from '@chainsafe/libp2p-noise'
import { z } from 'zod'
import { InvalidArgumentError } from 'raftmesh'
import { exchange } from './exchange.js'
import type { KeyObject } from 'node:crypto'
import type { NoiseComponents } from '@chainsafe/libp2p-noise'
import type { AbortOptions, ConnectionEncrypter, SecuredConnection } from '@libp2p/interface'

export interface TlsSettings {
  /** Accept only connections with nodes that have a certificate of the CA. Needs the three files, in PEM format. */
  readonly raftTlsEnable?: boolean
  /** Certificate of this node, followed by those of intermediate CAs. */
  readonly raftTlsCertFile?: string
  readonly raftTlsKeyFile?: string
  /** Certificates of one or more CAs. */
  readonly raftTlsCaFile?: string
}

const PROTOCOL = '/control-plane/noise-x509/1.0.0'
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
/** Maximum number of different refusals to print. A refused node dials again and again. */
const MAX_WARNINGS = 100

const proofFormat = z.object({ chain: z.array(z.string()).min(1).max(8), signature: z.base64() })
export type Proof = z.infer<typeof proofFormat>

/** The certificate and key of a node, and the CAs that it trusts. */
export class Certificates {
  readonly #warned = new Set<string>()

  private constructor (
    private readonly chain: X509Certificate[], private readonly key: KeyObject, private readonly authorities: X509Certificate[]
  ) {}

  /** Reads the files. @throws InvalidArgumentError if one is missing or wrong, or if they do not belong together */
  static async load ({ raftTlsCertFile, raftTlsKeyFile, raftTlsCaFile }: TlsSettings): Promise<Certificates> {
    const chain = await readPem('certificate', raftTlsCertFile, parseCertificates)
    const key = await readPem('key', raftTlsKeyFile, createPrivateKey)
    const authorities = await readPem('CA', raftTlsCaFile, parseCertificates)
    if (!chain[0].checkPrivateKey(key)) {
      throw new InvalidArgumentError(`${raftTlsKeyFile} is not the key of ${raftTlsCertFile}: name a certificate and its own key`)
    }
    const fault = faultOf(chain, authorities)
    if (fault !== undefined) throw new InvalidArgumentError(`Cannot use ${raftTlsCertFile}: ${fault}. Get a new one from ${raftTlsCaFile}`)
    return new Certificates(chain, key, authorities)
  }

  /** Returns the proof that the peer `from` holds the certificate's key. It is valid only for these two peer ids. */
  prove (from: string, to: string): Proof {
    return { chain: this.chain.map(String), signature: sign(digestOf(this.key), statement(from, to), this.key).toString('base64') }
  }

  /** Throws unless the proof comes from a certificate of the CA, and was made for these two peer ids. */
  check (proof: Proof, from: string, to: string): void {
    const chain = proof.chain.map(pem => new X509Certificate(pem))
    const fault = faultOf(chain, this.authorities)
    if (fault !== undefined) throw new Error(fault)
    const { publicKey } = chain[0]
    if (!verify(digestOf(publicKey), statement(from, to), publicKey, Buffer.from(proof.signature, 'base64'))) {
      throw new Error('it has not proved that the certificate is its own')
    }
  }

  /**
   * Returns libp2p's encryption for all connections. Noise proves the peer ids, and then both sides exchange their proofs. So a node without
   * a certificate gets no connection, not even as a client.
   */
  encrypter (components: NoiseComponents): ConnectionEncrypter {
    const inner = noise()(components)
    const self = components.peerId.toString()
    const certify = async (secured: SecuredConnection, options?: AbortOptions): Promise<SecuredConnection> => {
      const peer = secured.remotePeer.toString()
      const proof = await exchange(secured.connection, this.prove(self, peer), options)
      try {
        this.check(proofFormat.parse(proof), peer, self)
      } catch (error) {
        this.#warn(`Refused the connection with ${peer}: ${(error as Error).message}`)
        throw error
      }
      return secured
    }
    return {
      protocol: PROTOCOL,
      secureInbound: async (connection, options) => await certify(await inner.secureInbound(connection, options), options),
      secureOutbound: async (connection, options) => await certify(await inner.secureOutbound(connection, options), options)
    }
  }

  #warn (message: string): void {
    if (this.#warned.has(message) || this.#warned.size >= MAX_WARNINGS) return
    this.#warned.add(message)
    console.warn(message)
  }
}

function statement (from: string, to: string): Buffer { return Buffer.from(`${PROTOCOL} ${from} ${to}`) }

/** Edwards keys have their own digest. */
function digestOf (key: KeyObject): string | null { return key.asymmetricKeyType?.startsWith('ed') === true ? null : 'sha256' }

/** Returns why the chain does not lead to one of the authorities, or undefined if it does. */
function faultOf (chain: readonly X509Certificate[], authorities: readonly X509Certificate[]): string | undefined {
  for (const [i, certificate] of chain.entries()) {
    if (!isCurrent(certificate)) return `the certificate is valid only from ${certificate.validFrom} to ${certificate.validTo}`
    const isIssuer = (issuer: X509Certificate): boolean => issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey)
    if (authorities.filter(isCurrent).some(isIssuer)) return undefined
    if (i + 1 === chain.length || !isIssuer(chain[i + 1])) break
  }
  return 'the certificate was not issued by a valid CA of the CA file'
}

function isCurrent ({ validFrom, validTo }: X509Certificate): boolean {
  return Date.parse(validFrom) <= Date.now() && Date.now() <= Date.parse(validTo)
}

function parseCertificates (text: string): X509Certificate[] {
  const found = text.match(PEM)
  if (found === null) throw new Error('it has no certificate')
  return found.map(pem => new X509Certificate(pem))
}

async function readPem<T> (what: string, file: string | undefined, parse: (text: string) => T): Promise<T> {
  if (file === undefined) throw new InvalidArgumentError(`TLS is enabled without a ${what} file: name the certificate, key and CA files`)
  try {
    return parse(await readFile(file, 'utf8'))
  } catch (cause) {
    throw new InvalidArgumentError(`Cannot read the ${what} file ${file} (${(cause as Error).message}): name a file in PEM format`, { cause })
  }
}
