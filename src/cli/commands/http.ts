import { stat } from 'node:fs/promises'
import { InvalidArgumentError } from '../../errors.js'
import { isOwnPublicFile, openToOthers } from '../../base/owner-only.js'
import { warnOnce } from '../../base/warn.js'
import { shell } from '../../base/shell.js'
import { UsageError } from '../usage-error.js'
import { readText, refuseSecretAsPath } from '../input-file.js'
import type { OptionSpec, Parsed } from '../command.js'
import type { HttpServerOptions } from '../../addons/gateway/index.js'

/** Returns the options of the HTTP server that the command line asks for. Undefined if it asks for none. */
export async function httpServerOptions (parsed: Parsed, namespaces: readonly string[]): Promise<HttpServerOptions | undefined> {
  const at = parsed.text('http')
  if (at === undefined) return undefined
  const pool = parsed.text('pool')
  const served = servedOf(parsed, pool === undefined ? namespaces : [...namespaces, pool])
  return {
    ...parseAddress(at, '--http'),
    ...await gatewaySecretOf(parsed),
    ...await tlsOf(parsed),
    proxies: parsed.list('http-proxy'),
    namespaces: served.filter(name => name !== pool),
    pools: served.filter(name => name === pool),
    limits: {
      namespaceRequests: parsed.number('http-namespace-requests'),
      namespaceStreams: parsed.number('http-namespace-streams'),
      namespaceBytes: parsed.number('http-namespace-bytes'),
      namespaceRate: parsed.number('http-namespace-rate')
    },
    ...(parsed.flag('http-admin') ? { admin: true } : {})
  }
}

/** Returns the options of the server for metrics. Undefined if the command line asks for none. */
export async function metricsServerOptions (parsed: Parsed, http?: HttpServerOptions): Promise<HttpServerOptions | undefined> {
  const at = parsed.text('metrics')
  if (at === undefined) return undefined
  const secret = await secretOf(parsed, 'metrics-secret-file', 'RAFTMESH_METRICS_SECRET_FILE')
  if (secret !== undefined && secret === http?.secret) {
    throw new UsageError('--metrics-secret-file has the secret of the HTTP API, which allows writes: create another one', 'start')
  }
  const { tls, tlsFiles } = http ?? await tlsOf(parsed)
  return { ...parseAddress(at, '--metrics'), ...secret === undefined ? {} : { secret }, tls, tlsFiles }
}

function parseAddress (text: string, flag: string): { host: string, port: number } {
  const [, host = '', port = ''] = /^(.*):(\d{1,5})$/.exec(text) ?? []
  if (host === '' || Number(port) > 65_535) {
    throw new UsageError(`${flag} must be an address with a port, such as 127.0.0.1:8080, got "${text}"`, 'start')
  }
  return { host: host.replace(/^\[(.*)\]$/, '$1'), port: Number(port) }
}

/** HTTP clients read and write without the key. So namespaces with a key are served only if they are named. */
function servedOf (parsed: Parsed, namespaces: readonly string[]): readonly string[] {
  const named = parsed.list('http-namespace')
  const unknown = named.find(namespace => !namespaces.includes(namespace))
  if (unknown !== undefined) throw new UsageError(shell`--http-namespace ${unknown} is not among the namespaces of this node`, 'start')
  if (named.length === 0 && parsed.text('key-file') !== undefined) {
    throw new UsageError('--http with --key-file needs --http-namespace for each namespace to serve, ' +
      'because HTTP clients do not need the key', 'start')
  }
  return named.length > 0 ? named : namespaces
}

async function gatewaySecretOf (parsed: Parsed): Promise<Pick<HttpServerOptions, 'secret'>> {
  const secret = await secretOf(parsed, 'secret-file', 'RAFTMESH_SECRET_FILE') ?? (process.env['RAFTMESH_SECRET'] || undefined)
  if (parsed.flag('no-secret')) {
    if (secret === undefined) return { secret: false }
    throw new UsageError('--no-secret contradicts --secret-file or RAFTMESH_SECRET: leave one out', 'start')
  }
  if (secret !== undefined) return { secret }
  if (parsed.flag('http-admin')) throw new UsageError('--http-admin needs --secret-file, or --no-secret if no proxy leads here', 'start')
  return {}
}

async function secretOf (parsed: Parsed, option: string, variable: string): Promise<string | undefined> {
  const path = parsed.text(option)
  if (path === undefined) return undefined
  refuseSecretAsPath(path, `--${option} or ${variable}`)
  const secret = (await readText(path, 'the secret in')).trim()
  // An empty file must not start a gateway that is open to everyone on this machine.
  if (secret === '') throw new InvalidArgumentError(`The secret file ${path} is empty: write a secret into it, or leave out --${option}`)
  await checkPrivate(path, 'secret')
  return secret
}

async function tlsOf (parsed: Parsed): Promise<Pick<HttpServerOptions, 'tls' | 'tlsFiles'>> {
  const [cert, key] = [parsed.text('http-cert'), parsed.text('http-key')]
  if ((cert === undefined) !== (key === undefined)) throw new UsageError('--http-cert and --http-key belong together', 'start')
  if (cert === undefined || key === undefined) return {}
  refuseSecretAsPath(cert, '--http-cert or RAFTMESH_HTTP_CERT')
  refuseSecretAsPath(key, '--http-key or RAFTMESH_HTTP_KEY')
  const tls = { cert: await readPem(cert, 'certificate'), key: await readPem(key, 'private key') }
  await checkPrivate(key, 'private key')
  // A pipe can be read only once.
  const areFiles = (await Promise.all([stat(cert), stat(key)])).every(file => file.isFile())
  return areFiles ? { tlsFiles: { cert, key } } : { tls }
}

async function readPem (path: string, what: string): Promise<string> {
  const text = await readText(path, `the ${what} in`)
  // Node would start a server that fails every handshake.
  if (text.trim() === '') throw new InvalidArgumentError(`The ${what} file ${path} is empty: write the ${what} into it, in PEM format`)
  return text
}

/** A read-only file only gets a warning, because Docker and Kubernetes mount secrets so, readable for everybody in the container. */
async function checkPrivate (path: string, what: string): Promise<void> {
  const problem = await openToOthers(path)
  if (problem === undefined) return
  const message = `The ${what} file ${problem}. If somebody else may have read it, use another ${what}`
  if (await isOwnPublicFile(path)) throw new InvalidArgumentError(message)
  warnOnce('RAFTMESH_OPEN_FILE', message)
}

/** Options of `start` for the HTTP gateway and the metrics. */
export const httpOptions = {
  http: {
    type: 'string', value: 'ADDRESS:PORT',
    help: 'serve the probes, the HTTP API and the dashboard there, such as 127.0.0.1:8080 (other addresses need a secret and TLS)'
  },
  'secret-file': { type: 'string', value: 'FILE', help: 'file with the secret that HTTP clients need (or set RAFTMESH_SECRET)' },
  'no-secret': { type: 'boolean', help: 'open the HTTP API to every program on this machine, and so to everybody behind a proxy on it' },
  'http-cert': { type: 'string', value: 'FILE', help: 'serve HTTPS with this certificate (PEM); a renewed one is used without a restart' },
  'http-key': { type: 'string', value: 'FILE', help: 'private key of the certificate (PEM)' },
  'http-proxy': {
    type: 'string', multiple: true, value: 'ADDRESS',
    help: 'address or subnet of a reverse proxy that speaks TLS with the clients (repeatable)'
  },
  'http-namespace': {
    type: 'string', multiple: true, value: 'NS',
    help: 'with --key-file: serve this namespace or pool to HTTP clients, which do not need the key (repeatable)'
  },
  'http-namespace-requests': {
    type: 'string', value: 'N', least: 1,
    help: 'requests at the same time from the access tokens of one namespace (default: half of what the others leave)'
  },
  'http-namespace-streams': { type: 'string', value: 'N', least: 1, help: 'the same for open event streams' },
  'http-namespace-bytes': { type: 'string', value: 'BYTES', least: 1, help: 'the same for the bytes in request bodies' },
  'http-namespace-rate': {
    type: 'string', value: 'N', least: 1, help: 'requests per second from the access tokens of one namespace (default: no limit)'
  },
  'http-admin': { type: 'boolean', help: 'offer changes of members, leadership and access tokens, and deletion, even with --no-secret' },
  metrics: {
    type: 'string', value: 'ADDRESS:PORT',
    help: 'serve only /metrics there, for all namespaces and pools, such as 0.0.0.0:9464 (HTTPS with --http-cert)'
  },
  'metrics-secret-file': { type: 'string', value: 'FILE', help: 'file with the secret that scrapers of --metrics need (default: none)' }
} as const satisfies Record<string, OptionSpec>
