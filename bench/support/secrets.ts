import { randomBytes } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { createCredentials } from '../../examples/scores/tls.js'

/** A self-signed certificate for 127.0.0.1 and its private key, as PEM and as files. All servers use it, and their clients trust it. */
export interface Tls { readonly cert: string, readonly key: string, readonly certFile: string, readonly keyFile: string }

/** The secrets of `--key`. A system that gets none runs without them. */
export interface Secrets { readonly encryptionKey: string, readonly tls: Tls }

/** Selects the build of raftmesh, and whether it has a key. */
export interface Variant {
  /** Directory with the compiled programs of another version. Default: those of this one. */
  readonly root?: string
  readonly secrets?: Secrets
  /** Further environment variables of the members and the load, in the part `callers`. */
  readonly env?: Readonly<Record<string, string>>
}

/** Creates new secrets, or returns undefined without `--key`. Disposal deletes their files. */
export async function secretsFor (options: { readonly key: boolean }): Promise<Secrets & AsyncDisposable | undefined> {
  if (!options.key) return undefined
  const { cert, key } = await createCredentials(await generateKeyPair('Ed25519'), 'raftmesh-bench', [])
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-tls-'))
  const [certFile, keyFile] = [join(directory, 'cert.pem'), join(directory, 'key.pem')]
  await Promise.all([writeFile(certFile, cert), writeFile(keyFile, key, { mode: 0o600 })])
  return {
    encryptionKey: randomBytes(32).toString('base64'),
    tls: { cert, key, certFile, keyFile },
    [Symbol.asyncDispose]: async () => { await rm(directory, { recursive: true, force: true }) }
  }
}
