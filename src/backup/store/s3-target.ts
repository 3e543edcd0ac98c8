import { copyOf, utf8Bytes } from '../../base/bytes.js'
import { hasCode, S3Client } from './s3-client.js'
import { element, elementsOf, textOf } from './s3-xml.js'
import { missingFile, unchangedForLong } from './target.js'
import type { BucketAddress, Variables } from './s3-address.js'
import type { S3Failure, S3Request } from './s3-client.js'
import type { Target, TargetFile, TargetOptions, WriteOptions } from './target.js'

const PENDING = '.pending'
/** Content of the marker of a file that has passed its check. A listing knows it by its size, because no upload has so short an id. */
const CHECKED = '+'
const PART_BYTES = 8 * 1024 * 1024
/** S3 allows 10,000 parts. The rest is a margin, because a file's size is only estimated. */
const PLANNED_PARTS = 9_000
/** A running write renews its marker this often, so that it never looks abandoned. */
const RENEW_MS = 60 * 60 * 1_000
/** Time for cleaning up after a failed write. It is short, because the server may be dead and a node may wait to stop. */
const CLEANUP_MS = 5_000

/** The state of one write. */
interface Upload {
  readonly path: string
  readonly options: TargetOptions
  id?: string
  /** A request that makes the object appear has no response yet. */
  mayAppear?: boolean
}

/**
 * Objects in a bucket. S3 cannot rename an object. So an empty object `<path>.pending` exists while a file is written and checked, and
 * hides it from listings. For an upload in parts it has the upload's id, with which anybody can abort the upload of a dead writer.
 *
 * The marker is overwritten before it is deleted, because a replica of a bucket gets no deletions by default.
 */
export class S3Target implements Target {
  readonly #client: S3Client
  readonly #prefix: string

  constructor (address: BucketAddress, env: Variables) {
    this.#client = new S3Client(address, env)
    this.#prefix = address.prefix
  }

  locate (path: string): string { return this.#client.locate(path) }

  async list (prefix: string, options: TargetOptions): Promise<TargetFile[]> {
    const files = await this.#listAll(prefix, options)
    const hiding = new Set(files.flatMap(({ path, bytes }) => path.endsWith(PENDING) && bytes !== CHECKED.length ? path : []))
    return files.filter(({ path }) => !path.endsWith(PENDING) && !hiding.has(path + PENDING))
  }

  async * read (path: string, options: TargetOptions): AsyncGenerator<Uint8Array> {
    try {
      yield * this.#client.download(path, options)
    } catch (error) {
      throw hasCode(error, 'NoSuchKey') ? missingFile(this.locate(path)) : error
    }
  }

  async write (path: string, pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, how: WriteOptions): Promise<void> {
    const { check, expectedBytes = 0, ...options } = how
    const upload: Upload = { path, options }
    const partBytes = Math.max(PART_BYTES, Math.ceil(expectedBytes / PLANNED_PARTS))
    if (check === undefined) {
      await this.#upload(upload, partsOf(pieces, Infinity))
      return
    }
    await this.#mark(upload)
    try {
      await this.#upload(upload, this.#renewing(upload, partsOf(pieces, partBytes)))
      await check(this.#renewing(upload, this.read(path, options)))
    } catch (error) {
      await this.#discard({ ...upload, options: { signal: AbortSignal.timeout(CLEANUP_MS) } }).catch(() => {
        // The first error says more. The marker stays, so `removeLeftovers` tries again.
      })
      throw error
    }
    await this.#mark(upload, CHECKED)
    await this.remove(path + PENDING, options).catch(() => {
      // The file counts already. `removeLeftovers` tries again, and reports a failure.
    })
  }

  async remove (path: string, options: TargetOptions): Promise<void> {
    await this.#client.call({ method: 'DELETE', path, ...options }).catch(ignoring('NoSuchKey'))
  }

  async removeLeftovers (prefix: string, options: TargetOptions): Promise<void> {
    for (const { path } of unchangedForLong(await this.#listAll(prefix, options))) {
      if (!path.endsWith(`.backup${PENDING}`)) continue
      const marker = await this.#client.call({ method: 'GET', path, ...options }).catch(ignoring('NoSuchKey'))
      if (marker === undefined) continue
      if (marker.text === CHECKED) await this.remove(path, options)
      else await this.#discard({ path: path.slice(0, -PENDING.length), options, ...marker.text === '' ? {} : { id: marker.text } })
    }
  }

  async #upload (upload: Upload, parts: AsyncIterable<Part>): Promise<void> {
    const { path, options } = upload
    const finish = async (request: S3Request): Promise<void> => {
      upload.mayAppear = true
      await this.#client.call(request)
      upload.mayAppear = false
    }
    const tags: string[] = []
    for await (const { body, isLast } of parts) {
      if (isLast && upload.id === undefined) {
        await finish({ method: 'PUT', path, body, ...options })
        return
      }
      const uploadId = upload.id ?? await this.#begin(upload)
      const partNumber = String(tags.length + 1)
      const { headers } = await this.#client.call({ method: 'PUT', path, query: { partNumber, uploadId }, body, ...options })
      tags.push(`<Part>${element('PartNumber', partNumber)}${element('ETag', headers.etag ?? '')}</Part>`)
      if (!isLast) continue
      const list = utf8Bytes(`<CompleteMultipartUpload>${tags.join('')}</CompleteMultipartUpload>`)
      // If the response to a completion is lost, the repeated request may find no upload. The check then shows whether the object exists.
      await finish({ method: 'POST', path, query: { uploadId }, body: [list], ...options }).catch(ignoring('NoSuchUpload'))
      delete upload.id
    }
  }

  async #begin (upload: Upload): Promise<string> {
    const request: S3Request = { method: 'POST', path: upload.path, query: { uploads: '' }, ...upload.options }
    const id = textOf((await this.#client.call(request)).text, 'UploadId')
    if (id === undefined) throw this.#notS3(request)
    upload.id = id
    await this.#mark(upload)
    return id
  }

  async #mark ({ path, id = '', options }: Upload, text = id): Promise<void> {
    await this.#client.call({ method: 'PUT', path: path + PENDING, body: [utf8Bytes(text)], ...options })
  }

  async * #renewing<T> (upload: Upload, items: AsyncIterable<T>): AsyncGenerator<T> {
    let markedAt = performance.now()
    for await (const item of items) {
      if (performance.now() - markedAt > RENEW_MS) {
        await this.#mark(upload)
        markedAt = performance.now()
      }
      yield item
    }
  }

  async #discard ({ path, id, mayAppear = false, options }: Upload): Promise<void> {
    if (id !== undefined) {
      await this.#client.call({ method: 'DELETE', path, query: { uploadId: id }, ...options }).catch(ignoring('NoSuchUpload'))
    }
    await this.remove(path, options)
    // The server may still carry out a request without a response. Its object was not checked, and must stay hidden.
    if (!mayAppear) await this.remove(path + PENDING, options)
  }

  async #listAll (prefix: string, options: TargetOptions): Promise<TargetFile[]> {
    const files = new Map<string, TargetFile>()
    const tokens = new Set<string>()
    for (let next = {}; ;) {
      const request: S3Request = { method: 'GET', query: { 'list-type': '2', 'prefix': this.#prefix + prefix, ...next }, ...options }
      const { text } = await this.#client.call(request)
      // The page of some other web server must not pass for an empty bucket.
      if (!text.includes('</ListBucketResult>')) throw this.#notS3(request)
      for (const entry of elementsOf(text, 'Contents')) {
        const path = textOf(entry, 'Key')?.slice(this.#prefix.length) ?? ''
        const file = { path, bytes: Number(textOf(entry, 'Size')), modifiedAt: Date.parse(textOf(entry, 'LastModified') ?? '') }
        if (Number.isNaN(file.bytes + file.modifiedAt)) throw this.#notS3(request)
        if (path.startsWith(prefix)) files.set(path, file)
      }
      if (textOf(text, 'IsTruncated') !== 'true') return [...files.values()]
      const token = textOf(text, 'NextContinuationToken')
      if (token === undefined || tokens.has(token)) throw this.#notS3(request)
      tokens.add(token)
      next = { 'continuation-token': token }
    }
  }

  #notS3 (request: S3Request): S3Failure { return this.#client.failure(request, 'does not respond like an S3 server. Check the endpoint') }
}

const ignoring = (code: string) => (error: unknown): undefined => { if (!hasCode(error, code)) throw error }

interface Part { readonly body: readonly Uint8Array[], readonly isLast: boolean }

/** Cuts a stream into parts of one size, which some servers require. It holds one part at a time. */
async function * partsOf (pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, partBytes: number): AsyncGenerator<Part> {
  let body: Uint8Array[] = []
  let room = partBytes
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length;) {
      if (room === 0) {
        yield { body, isLast: false }
        body = []
        room = partBytes
      }
      // A copy, because the source may fill the same buffer again.
      const slice = copyOf(piece.subarray(at, at + room))
      body.push(slice)
      at += slice.length
      room -= slice.length
    }
  }
  yield { body, isLast: true }
}
