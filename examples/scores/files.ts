import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { id } from './actions.js'
import type { Change, Collection, Documents } from './actions.js'

const ENCRYPTED = 1
const NONCE_BYTES = 12
const TAG_BYTES = 16
const collections: readonly Collection[] = ['games', 'teams']
/** Name of a file that exists while the directory may have documents that no cluster has. */
const UNREPLICATED_MARK = '.unreplicated'
/** Name of a file that exists if the documents are to be encrypted. */
const ENCRYPTED_MARK = '.encrypted'

/** Returns whether to encrypt the documents in a directory. Stores a `choice`, and without one returns the stored one. */
export async function decideEncryption (directory: string, choice: boolean | undefined): Promise<boolean> {
  const mark = join(directory, ENCRYPTED_MARK)
  if (choice === undefined) return existsSync(mark)
  await (choice ? writeMark(mark) : rm(mark, { force: true }))
  return choice
}

async function writeMark (path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, '', { flush: true })
}

/**
 * Keeps documents as files, such as `data/games/final.json`, so that other programs and backups can read them. With a key, the files are
 * encrypted with AES-256-GCM. No document is ever deleted: one that the cluster does not have is moved to `set-aside/`.
 */
export class DocumentFiles {
  readonly #unsaved = new Map<string, Change>()
  #saving: Promise<void> | undefined
  #failure: unknown
  /** The files that the cluster has written. Defined only while the others may be unreplicated. */
  #replicated: Set<string> | undefined
  readonly #startedAt = new Date().toISOString().replaceAll(':', '-')

  /** `encrypt`: false uses the key only to read. */
  constructor (readonly directory: string, readonly key?: Uint8Array, readonly encrypt = true) {}

  /** Notes on disk that the present files are not those of a cluster. */
  async markUnreplicated (): Promise<void> { await writeMark(join(this.directory, UNREPLICATED_MARK)) }

  /** Sets unreplicated files aside from now on, before they are overwritten. `isNewNode`: all present files are unreplicated. */
  async protect (isNewNode: boolean): Promise<void> {
    if (isNewNode) await this.markUnreplicated()
    if (existsSync(join(this.directory, UNREPLICATED_MARK))) this.#replicated ??= new Set()
  }

  /** Reads all documents, also those that are not encrypted although there is a key. */
  async read (): Promise<Documents> {
    const documents: Documents = { games: {}, teams: {} }
    for (const collection of collections) {
      for (const name of await this.#names(collection)) {
        const path = join(this.directory, collection, name)
        const document = await this.#readDocument(path) as { id?: unknown } | null
        const parsed = id.safeParse(document?.id)
        if (parsed.success) Object.assign(documents[collection], { [parsed.data]: document })
        else console.warn(`Warning: ${path} is ignored, because it has no valid "id"`)
      }
    }
    return documents
  }

  /**
   * Writes a document in the background. If it changes faster than the disk can write, only its newest state is written.
   *
   * @throws the error of an earlier write, because the files are incomplete then
   */
  save (change: Change): void {
    if (this.#failure !== undefined) throw this.#failure
    this.#unsaved.set(`${change.collection}/${change.document.id}`, change)
    this.#saving ??= this.#saveAll()
  }

  /** Resolves when all documents are written. */
  async saved (): Promise<void> {
    await this.#saving
    if (this.#failure !== undefined) throw this.#failure
  }

  async #saveAll (): Promise<void> {
    try {
      // This also visits the documents that are added meanwhile.
      for (const [name, change] of this.#unsaved) {
        this.#unsaved.delete(name)
        await this.#write(change)
      }
    } catch (error) {
      this.#failure = error
    }
    this.#saving = undefined
  }

  async #write ({ collection, document }: Change): Promise<void> {
    const name = `${document.id}.json`
    const path = join(this.directory, collection, name)
    await mkdir(dirname(path), { recursive: true })
    if (this.#replicated?.has(path) === false) {
      this.#replicated.add(path)
      if (existsSync(path) && !await this.#contains(path, document)) await this.#setAside(collection, name, 'has another document with this id')
    }
    // Readers never see half of a document. With the pid, nodes on one machine can share the directory.
    const temporary = `${path}.${process.pid}.new`
    // Without a key, the server is standalone, and no log can restore the file.
    await writeFile(temporary, this.#encrypt(Buffer.from(JSON.stringify(document, undefined, 2))), { flush: this.key === undefined })
    await rename(temporary, path)
  }

  /** Writes all documents. */
  async writeAll (documents: Documents): Promise<void> {
    await this.saved()
    for (const collection of collections) {
      for (const document of Object.values(documents[collection])) await this.#write({ collection, document })
    }
  }

  /** Sets aside the files that are not among the documents of the cluster. Call it only when this node has caught up. */
  async setAsideOthers (current: () => Documents): Promise<void> {
    for (const collection of collections) {
      for (const name of await this.#names(collection)) {
        if (!Object.hasOwn(current()[collection], name.slice(0, -'.json'.length))) await this.#setAside(collection, name, 'does not have it')
      }
    }
    await this.saved()
    await rm(join(this.directory, UNREPLICATED_MARK), { force: true })
  }

  /** `reason` continues the sentence "the cluster …". */
  async #setAside (collection: Collection, name: string, reason: string): Promise<void> {
    const path = join(this.directory, collection, name)
    let target = join(this.directory, 'set-aside', this.#startedAt, collection, name)
    await mkdir(dirname(target), { recursive: true })
    while (existsSync(target)) target += '~'
    try {
      await rename(path, target)
    } catch (error) {
      // Another task or node has moved it in the meantime.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
      throw error
    }
    console.log(`[FSM] Set aside ${path} as ${target}, because the cluster ${reason}`)
  }

  /** A file that cannot be decrypted or parsed counts as another document. */
  async #contains (path: string, document: object): Promise<boolean> {
    return await this.#readDocument(path).then(found => JSON.stringify(found) === JSON.stringify(document), () => false)
  }

  async #readDocument (path: string): Promise<unknown> {
    const text = this.#decrypt(await readFile(path), path).toString()
    try {
      return JSON.parse(text)
    } catch (cause) {
      throw new Error(`${path} is not JSON: repair it, or move it away`, { cause })
    }
  }

  async #names (collection: Collection): Promise<string[]> {
    const directory = join(this.directory, collection)
    await mkdir(directory, { recursive: true })
    return (await readdir(directory)).filter(name => name.endsWith('.json'))
  }

  #encrypt (text: Buffer): Buffer {
    if (this.key === undefined || !this.encrypt) return text
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv('aes-256-gcm', this.key, nonce)
    const box = [cipher.update(text), cipher.final()]
    return Buffer.concat([Uint8Array.of(ENCRYPTED), nonce, cipher.getAuthTag(), ...box])
  }

  #decrypt (bytes: Buffer, path: string): Buffer {
    if (bytes[0] !== ENCRYPTED) return bytes
    if (this.key === undefined) throw new Error(`${path} is encrypted: start with the --raft-secret of its cluster`)
    const [nonce, tag] = [bytes.subarray(1, 1 + NONCE_BYTES), bytes.subarray(1 + NONCE_BYTES, 1 + NONCE_BYTES + TAG_BYTES)]
    const decipher = createDecipheriv('aes-256-gcm', this.key, nonce, { authTagLength: TAG_BYTES }).setAuthTag(tag)
    try {
      return Buffer.concat([decipher.update(bytes.subarray(1 + NONCE_BYTES + TAG_BYTES)), decipher.final()])
    } catch (cause) {
      throw new Error(`${path} is damaged, or encrypted with another secret`, { cause })
    }
  }
}
