import { systemClock } from '../../base/async/clock.js'
import { timeLimit } from '../../base/async/signals.js'
import { copyOf, utf8Bytes } from '../../base/bytes.js'
import { BackupError } from '../../errors.js'
import { hasCode, S3Client, S3Failure } from './s3-client.js'
import { countedFiles, isBackup, markerOf, parentOf, uploadMarkerOf, writesOf } from './s3-markers.js'
import { element, elementsOf, textOf } from './s3-xml.js'
import { missingFile, unchangedForLong } from './target.js'
import type { BucketAddress, Variables } from './s3-address.js'
import type { S3Request } from './s3-client.js'
import type { MarkerKind } from './s3-markers.js'
import type { Target, TargetFile, TargetOptions, WriteOptions } from './target.js'

const PART_BYTES = 8 * 1024 * 1024
/** S3 allows 10,000 parts. The rest is a margin, because a file's size is only estimated. */
const PLANNED_PARTS = 9_000
/** A running write adds a marker this often, so that it never looks abandoned. */
const RENEW_MS = 60 * 60 * 1_000
/** Time for cleaning up after a failed write. It is short, because the server may be dead and a node may wait to stop. */
const CLEANUP_MS = 5_000

/** The state of one write. */
interface Upload {
  readonly path: string
  readonly options: TargetOptions
  readonly markers: MarkerKind[]
  id?: string
  /** The request that makes the object appear was sent. The server may carry it out even without a response. */
  mayExist?: boolean
}

/** Objects in a bucket. It overwrites none, and a write needs no deletion. Markers hide a file until it is checked. */
export class S3Target implements Target {
  readonly #client: S3Client
  readonly #prefix: string
  /** Whether the last object was created with `If-None-Match`. The policy of a bucket may require that, while some servers refuse it. */
  #isConditional = true

  constructor (address: BucketAddress, env: Variables) {
    this.#client = new S3Client(address, env)
    this.#prefix = address.prefix
  }

  locate (path: string): string { return this.#client.locate(path) }

  async list (prefix: string, options: TargetOptions): Promise<TargetFile[]> {
    return countedFiles(writesOf(await this.#listAll(prefix, options)), prefix)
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
    const upload: Upload = { path, options, markers: [] }
    const partBytes = Math.max(PART_BYTES, Math.ceil(expectedBytes / PLANNED_PARTS))
    if (check === undefined) {
      // Some servers ignore the condition of a write.
      if (!await this.#exists(path, options)) await this.#upload(upload, partsOf(pieces, Infinity))
      return
    }
    const others = await this.list(parentOf(path), options).catch(ignoringRefusal) ?? []
    await this.#mark(upload, 'started', others.some(isBackup) ? '+' : '')
    try {
      await this.#upload(upload, this.#renewing(upload, partsOf(pieces, partBytes)))
      await check(this.#renewing(upload, this.read(path, options)))
    } catch (error) {
      await this.#cleanUp({ ...upload, options: { signal: timeLimit(systemClock, CLEANUP_MS) } }, error).catch(() => {
        // The first error says more. The markers stay, so `removeLeftovers` tries again.
      })
      throw error
    }
    await this.#mark(upload, 'checked')
  }

  async remove (path: string, options: TargetOptions): Promise<void> {
    const written = writesOf(await this.#listAll(path, options)).find(found => found.path === path)
    await this.#discard(path, written?.markers.keys() ?? [], options)
  }

  async removeLeftovers (prefix: string, options: TargetOptions): Promise<void> {
    const objects = await this.#listAll(prefix, options)
    const old = new Set(unchangedForLong(objects))
    const writes = writesOf(objects).filter(isBackup)
    const counted = new Set(countedFiles(writes, prefix).map(({ path }) => path))
    for (const written of writes) {
      const { path, file, markers } = written
      if (counted.has(path) || ![file ?? [], ...markers.values()].flat().every(object => old.has(object))) continue
      const marker = file === undefined && !markers.has('checked') ? uploadMarkerOf(written) : undefined
      if (marker !== undefined) {
        const id = await this.#client.call({ method: 'GET', path: marker.path, ...options }).catch(ignoring('NoSuchKey'))
        if (id !== undefined) await this.#abort(path, id.text, options)
      }
      // A locked leftover goes when its lock ends. If the right to delete is missing, the pruning of backups reports that.
      await this.#discard(path, markers.keys(), options).catch(ignoringRefusal)
    }
  }

  async #upload (upload: Upload, parts: AsyncIterable<Part>): Promise<void> {
    const { path, options } = upload
    const finish = async (request: Creation): Promise<void> => {
      upload.mayExist = true
      await this.#create(path, request, options)
    }
    const tags: string[] = []
    for await (const { body, isLast } of parts) {
      if (isLast && upload.id === undefined) {
        await finish({ method: 'PUT', body })
        return
      }
      const uploadId = upload.id ?? await this.#begin(upload)
      const partNumber = String(tags.length + 1)
      const { headers } = await this.#client.call({ method: 'PUT', path, query: { partNumber, uploadId }, body, ...options })
      tags.push(`<Part>${element('PartNumber', partNumber)}${element('ETag', headers.etag ?? '')}</Part>`)
      if (!isLast) continue
      const list = utf8Bytes(`<CompleteMultipartUpload>${tags.join('')}</CompleteMultipartUpload>`)
      await finish({ method: 'POST', query: { uploadId }, body: [list] })
      delete upload.id
    }
  }

  async #begin (upload: Upload): Promise<string> {
    const request: S3Request = { method: 'POST', path: upload.path, query: { uploads: '' }, ...upload.options }
    const id = textOf((await this.#client.call(request)).text, 'UploadId')
    if (id === undefined) throw this.#notS3(request)
    upload.id = id
    await this.#markProgress(upload)
    return id
  }

  /** Creates an object, unless another node has done so, or an attempt whose response was lost. */
  async #create (path: string, request: Creation, options: TargetOptions): Promise<void> {
    const refusals: S3Failure[] = []
    for (const isConditional of [this.#isConditional, !this.#isConditional]) {
      try {
        await this.#client.call({ ...request, path, headers: isConditional ? { 'if-none-match': '*' } : {}, ...options })
        this.#isConditional = isConditional
        return
      } catch (error) {
        if (!(error instanceof S3Failure) || error.status === undefined) throw error
        // Each provider refuses an overwrite in its own way, and some as they refuse a missing right. Only a listing can tell.
        if (await this.#exists(path, options)) return
        if (error.isTransient) throw error
        refusals.push(error)
      }
    }
    throw refusals.find(({ status }) => status !== 501) ?? refusals[0]
  }

  /** False also if the listing is refused, because a write needs no right to list. */
  async #exists (path: string, options: TargetOptions): Promise<boolean> {
    return (await this.#listAll(path, options).catch(ignoringRefusal) ?? []).some(file => file.path === path)
  }

  async #mark ({ path, markers, options }: Upload, kind: MarkerKind, text = ''): Promise<void> {
    markers.push(kind)
    await this.#create(markerOf(path, kind), { method: 'PUT', body: [utf8Bytes(text)] }, options)
  }

  async #markProgress (upload: Upload): Promise<void> { await this.#mark(upload, `progress-${upload.markers.length}`, upload.id) }

  async * #renewing<T> (upload: Upload, items: AsyncIterable<T>): AsyncGenerator<T> {
    let markedAt = performance.now()
    for await (const item of items) {
      if (performance.now() - markedAt > RENEW_MS) {
        await this.#markProgress(upload)
        markedAt = performance.now()
      }
      yield item
    }
  }

  async #cleanUp (upload: Upload, cause: unknown): Promise<void> {
    const { path, id, markers, mayExist = false, options } = upload
    if (id !== undefined) await this.#abort(path, id, options)
    const isDamaged = mayExist && cause instanceof BackupError
    // The file may be good, and a node of 264c26f may be pruning the others for it. But a missing right would leave a file at each try.
    if (mayExist && !isDamaged && !hasCode(cause, 'AccessDenied')) return
    try {
      // A locked bucket and a replica keep the file.
      if (isDamaged) await this.#mark(upload, 'pending')
    } finally {
      await this.#discard(path, markers, options)
    }
  }

  async #abort (path: string, uploadId: string, options: TargetOptions): Promise<void> {
    await this.#client.call({ method: 'DELETE', path, query: { uploadId }, ...options }).catch(ignoring('NoSuchUpload'))
  }

  /** The file goes first, because it would count without its markers. */
  async #discard (file: string, markers: Iterable<MarkerKind>, options: TargetOptions): Promise<void> {
    for (const path of [file, ...[...markers].map(kind => markerOf(file, kind))]) {
      await this.#client.call({ method: 'DELETE', path, ...options }).catch(ignoring('NoSuchKey'))
    }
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

function ignoringRefusal (error: unknown): undefined {
  if (!(error instanceof S3Failure) || error.status === undefined || error.isTransient) throw error
}

/** A request that makes an object appear. */
type Creation = Pick<S3Request, 'method' | 'query' | 'body'>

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
