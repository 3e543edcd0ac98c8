import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { vi } from 'vitest'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { RequestOptions } from 'node:https'
import type { AddressInfo } from 'node:net'

export const SECRET = 'the secret of the nodes behind the proxy'

/** `surround` adds the settings of Debian's main file that affect requests, and keeps all files in the working directory. */
const PROGRAMS = {
  nginx: {
    example: 'examples/deploy/nginx.conf',
    args: ['-p', '.', '-e', 'stderr', '-c'],
    surround: (example: string) => `daemon off; pid pid; error_log stderr; worker_processes 2; events { worker_connections 768; }
      http {
        access_log off; gzip on;
        ${['client_body', 'proxy', 'fastcgi', 'scgi', 'uwsgi'].map(name => `${name}_temp_path ${name};`).join(' ')}
        ${example}
      }`
  },
  haproxy: {
    example: 'examples/deploy/haproxy.cfg',
    args: ['-db', '-f'],
    surround: (example: string) => `defaults\n mode http\n timeout connect 5s\n timeout client 50s\n timeout server 50s\n${example}`
  }
}

export type ProxyName = keyof typeof PROGRAMS
export type Sent = Pick<RequestOptions, 'signal' | 'localAddress'> & { body?: string, headers?: Record<string, string>, isBrowser?: boolean }

export interface ReverseProxy extends AsyncDisposable {
  readonly origin: string
  readonly log: () => string
  /** Sends a request such as `GET /ready` over a new connection. It has the secret, unless it is from a browser. */
  readonly open: (line: string, sent?: Sent) => Promise<IncomingMessage>
  /** Like `open`, but reads the whole response. */
  readonly send: (line: string, sent?: Sent) => Promise<{ status: number | undefined, headers: IncomingHttpHeaders, body: string }>
}

export function findProxy (name: ProxyName): string | undefined {
  return [...process.env['PATH']?.split(delimiter) ?? [], '/usr/sbin'].map(folder => join(folder, name)).find(existsSync)
}

/** Neither proxy can listen on port 0. */
async function freePort (): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

/** Runs the shipped configuration with other addresses. `pem` is the file with the certificate and its key. */
export async function startProxy (name: ProxyName, pem: string, nodePorts: readonly number[]): Promise<ReverseProxy> {
  const { example, args, surround } = PROGRAMS[name]
  const port = await freePort()
  const config = (await readFile(new URL(`../../../${example}`, import.meta.url), 'utf8'))
    .replace(/:?443 ssl/, `127.0.0.1:${port} ssl`)
    .replaceAll(/10\.0\.0\.(\d):8080/g, (_, node: string) => `127.0.0.1:${nodePorts[Number(node) - 1]}`)
    .replaceAll('/etc/raftmesh/proxy.pem', pem)
  if (/^ *(server|bind|listen) (?!\{|raftmesh$|.*127\.0\.0\.1:)/m.test(config)) throw new Error(`${example} has an unknown address`)
  const cwd = await mkdtemp(join(tmpdir(), 'raftmesh-proxy-'))
  // Under root, nginx's workers run as another user.
  await chmod(cwd, 0o755)
  await writeFile(join(cwd, 'config'), surround(config))
  const child = spawn(findProxy(name) ?? name, [...args, join(cwd, 'config')], { cwd, stdio: ['ignore', 'ignore', 'pipe'] })
  const closed = once(child, 'close')
  let log = ''
  child.stderr.on('data', data => { log += String(data) })
  const stop = async (): Promise<void> => {
    child.kill()
    await closed
    await rm(cwd, { recursive: true })
  }
  const ca = await readFile(pem)
  const open: ReverseProxy['open'] = async (line, { body, headers, isBrowser = false, ...rest } = {}) => {
    const [method, path] = line.split(' ')
    const all = { connection: 'keep-alive', ...isBrowser ? {} : { authorization: `Bearer ${SECRET}` }, ...headers }
    return await new Promise((resolve, reject) => {
      request({ host: '127.0.0.1', port, ca, agent: false, method, path: `/raftmesh${path}`, headers: all, ...rest }, resolve)
        .on('error', reject).end(body)
    })
  }
  const send: ReverseProxy['send'] = async (line, sent) => {
    const response = await open(line, sent)
    return { status: response.statusCode, headers: response.headers, body: await text(response) }
  }
  try {
    await vi.waitFor(async () => await send('GET /health'), 20_000)
  } catch (cause) {
    await stop()
    throw new Error(`${name} did not start: ${log}`, { cause })
  }
  return { origin: `https://127.0.0.1:${port}`, log: () => log, open, send, [Symbol.asyncDispose]: stop }
}
