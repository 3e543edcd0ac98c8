import { once } from 'node:events'
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { element } from '../../../src/backup/store/s3-xml.js'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { BackupStore } from '../../../src/backup/store/index.js'

/** Chunks of a backup that needs two parts. */
export const TWO_PARTS = 40
export const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }

export const refuse = (response: ServerResponse, status: number, code: string): true => {
  response.writeHead(status).end(`<Error>${element('Code', code)}</Error>`)
  return true
}

/** A request that creates, replaces or deletes an object. */
export interface Change { readonly key: string, readonly isDeletion: boolean, readonly exists: boolean, readonly isConditional: boolean }

/** A bucket in memory, for the responses that AWS and other servers give and SeaweedFS does not. It ignores `If-None-Match`. */
export class Bucket {
  objects = new Map<string, { readonly data: Buffer, readonly at: number }>()
  /** The parts of each open upload. */
  uploads = new Map<string, Buffer[]>()
  url = ''
  /** Sees each request first, as "METHOD url". Returns true if it has responded. */
  intercept = (_request: string, _response: ServerResponse): boolean => false
  /** Sees each change next. Returns true if it has responded. */
  guard = (_change: Change, _response: ServerResponse): boolean => false
  #begun = 0

  async open (server: Server = createServer(), scheme = 'http'): Promise<BackupStore> {
    server.on('request', (request, response) => { void this.#serve(request, response) })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => { server.close().closeAllConnections() })
    this.url = `s3://bucket?endpoint=${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`
    return openBackupStore(this.url, { env })
  }

  copy (): Bucket { return Object.assign(new Bucket(), { objects: new Map(this.objects), uploads: new Map(this.uploads) }) }

  /** Makes all objects two days older. */
  age (): void { for (const [key, { data, at }] of this.objects) this.objects.set(key, { data, at: at - 2 * 86_400_000 }) }

  put (key: string, data: Buffer | string): void { this.objects.set(key, { data: Buffer.from(data), at: Date.now() }) }

  async #serve (request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { method, url = '', headers } = request
    const data = await buffer(request)
    if (this.intercept(`${method} ${url}`, response)) return
    const { pathname, searchParams: query } = new URL(url, 'http://127.0.0.1')
    const key = decodeURIComponent(pathname.slice('/bucket/'.length))
    const exists = this.objects.has(key)
    if (key === '') return response.end(this.#listing())
    if (method === 'GET') return exists ? response.end(this.objects.get(key)?.data) : refuse(response, 404, 'NoSuchKey')
    if (query.has('uploads')) {
      this.uploads.set(`upload-${++this.#begun}`, [])
      return response.end(element('UploadId', `upload-${this.#begun}`))
    }
    const id = query.get('uploadId')
    const change = { key, exists, isDeletion: method === 'DELETE', isConditional: headers['if-none-match'] === '*' }
    if ((id === null || method === 'POST') && this.guard(change, response)) return
    if (id !== null) {
      const parts = this.uploads.get(id)
      if (parts === undefined) return refuse(response, 404, 'NoSuchUpload')
      if (method === 'POST') this.put(key, Buffer.concat(parts))
      if (method === 'PUT') parts[Number(query.get('partNumber')) - 1] = data
      else this.uploads.delete(id)
    } else if (method === 'PUT') this.put(key, data)
    else this.objects.delete(key)
    return response.end()
  }

  #listing (): string {
    const entries = [...this.objects].map(([key, { data, at }]) => {
      return element('Key', key) + element('Size', String(data.length)) + element('LastModified', new Date(at).toISOString())
    })
    return `<ListBucketResult>${entries.map(entry => `<Contents>${entry}</Contents>`).join('')}</ListBucketResult>`
  }
}

/** Returns the objects of a good backup that has one part, in the order of a listing. */
export const objectsOf = (path: string): string[] => [path, `${path}.checked`, `${path}.started`]
