import { once } from 'node:events'
import { createServer, request as sendRequest } from 'node:http'
import { getRequestListener } from '@hono/node-server'
import { Hono } from 'hono'
import { mount } from 'hono/mount'
import type { Gateway } from '../../src/addons/gateway/index.js'
import type { HttpBindings } from '@hono/node-server'
import type { RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'

export interface TestServer extends AsyncDisposable { readonly url: string }

export async function listen (listener: RequestListener): Promise<TestServer> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]: async () => {
      server.close().closeAllConnections()
      await once(server, 'close')
    }
  }
}

/** The two ways to mount a gateway under a path, which may be empty. */
export const mounts: Readonly<Record<'listener' | 'fetch', (web: Gateway, path: string) => RequestListener>> = {
  // As Express does it.
  listener: (web, path) => (request, response) => {
    const rest = request.url?.slice(path.length) ?? ''
    if (path !== '') Object.assign(request, { originalUrl: request.url, url: rest.startsWith('/') ? rest : `/${rest}` })
    web.listener(request, response)
  },
  fetch: (web, path) => {
    const app = new Hono().all(`${path}/*`, mount(async (request: Request, env: HttpBindings) => await web.fetch(request, env)))
    const listener = getRequestListener(app.fetch, { overrideGlobalObjects: false })
    return (request, response) => { void listener(request, response) }
  }
}

/** A reverse proxy that removes `prefix` from paths and replaces `Host`. It changes nothing in responses. */
export function prefixProxy (prefix: string, target: string): RequestListener {
  return (request, response) => {
    const { method, headers, url = '' } = request
    if (!url.startsWith(prefix)) return void response.writeHead(404).end()
    const forwarded = { 'host': new URL(target).host, 'x-forwarded-host': headers.host, 'x-forwarded-for': request.socket.remoteAddress }
    const path = `/${url.slice(prefix.length).replace(/^\//, '')}`
    const upstream = sendRequest(target, { method, path, headers: { ...headers, ...forwarded }, agent: false }, answer => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers))
    })
    upstream.on('error', error => { response.destroy(error) })
    response.on('close', () => { upstream.destroy() })
    request.pipe(upstream)
  }
}
