// @peculiar/x509 needs this while it is loaded.
import 'reflect-metadata'
import { createPrivateKey, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { SubjectAlternativeNameExtension, X509CertificateGenerator } from '@peculiar/x509'
import { peerOf } from './identity.js'
import type { X509Certificate } from 'node:crypto'
import type { Ed25519PrivateKey, PeerId } from '@libp2p/interface'

/** A private key and its certificate, both as PEM. */
export interface Credentials { readonly key: string, readonly cert: string }

const ED25519 = { name: 'Ed25519' }
const SEED_BYTES = 32

/**
 * Creates a self-signed certificate from the key of a node. `hosts`: its names and addresses, besides those of this machine.
 *
 * The same arguments give the same certificate, so an operator's copy stays valid after a restart. Nodes check only the key in it.
 */
export async function createCredentials (nodeKey: Ed25519PrivateKey, id: string, hosts: readonly string[]): Promise<Credentials> {
  const base64url = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url')
  const publicJwk = { kty: 'OKP', crv: 'Ed25519', x: base64url(nodeKey.publicKey.raw) }
  const privateJwk = { ...publicJwk, d: base64url(nodeKey.raw.subarray(0, SEED_BYTES)) }
  const names = new Set([...hosts.map(host => host.replace(/^\[(.*)\]$/, '$1')), hostname(), 'localhost', '127.0.0.1'])
  const certificate = await X509CertificateGenerator.createSelfSigned({
    serialNumber: '01',
    name: `CN=${id}`,
    notBefore: new Date('2020-01-01T00:00:00Z'),
    notAfter: new Date('9999-12-31T23:59:59Z'),
    signingAlgorithm: ED25519,
    keys: {
      publicKey: await webcrypto.subtle.importKey('jwk', publicJwk, ED25519, true, ['verify']),
      privateKey: await webcrypto.subtle.importKey('jwk', privateJwk, ED25519, false, ['sign'])
    },
    extensions: [new SubjectAlternativeNameExtension([...names].map(value => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })))]
  })
  const key = createPrivateKey({ key: privateJwk, format: 'jwk' }).export({ type: 'pkcs8', format: 'pem' }).toString()
  return { key, cert: certificate.toString('pem') }
}

/** Returns the node whose key is in a certificate, undefined if that is no Ed25519 key. The handshake proves that the peer owns the key. */
export function peerOfCertificate (certificate: X509Certificate | undefined): PeerId | undefined {
  if (certificate?.publicKey.asymmetricKeyType !== 'ed25519') return undefined
  return peerOf(certificate.publicKey.export({ format: 'jwk' }).x ?? '')
}
