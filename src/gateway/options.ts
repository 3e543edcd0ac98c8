import { BlockList, isIP } from 'node:net'
import { checkBoolean, checkNumber, checkOptions, checkSize, describe } from '../base/arguments.js'
import { InvalidArgumentError } from '../errors.js'
import { checkNamespace } from '../api/validate.js'
import { warnIfBlank } from '../base/warn.js'
import type { InNumbers, Size } from '../base/values.js'
import type { RaftNode } from '../api/api.js'

/** The part of a node that a gateway uses. A libp2p node of your own can provide it, too. */
export type GatewayNode = Pick<RaftNode, 'raft' | 'peerId' | 'addresses'> & Partial<Pick<RaftNode, 'pools'>>

/** Limits on what HTTP clients can make the gateway do. */
export interface GatewayLimits {
  /** Maximum size of a request's body, in bytes. Default 8 MiB. */
  body?: Size | undefined
  /** Maximum number of requests at the same time, without event streams. Default 1,000. */
  requests?: number | undefined
  /** Maximum number of open event streams, such as watches. Default 4,000. */
  streams?: number | undefined
  /** Maximum number of failed logins per minute from one address. Default 20. */
  failedLogins?: number | undefined
  /**
   * Maximum number of requests at the same time from all access tokens of one namespace. Default: half of what the others leave of
   * `requests`, if the gateway serves several namespaces or a pool.
   */
  namespaceRequests?: number | undefined
  /** Maximum number of open event streams of all access tokens of one namespace. Default: a share of `streams`, as for requests. */
  namespaceStreams?: number | undefined
  /** Maximum bytes in all request bodies of one namespace's access tokens. Default: a share of 32 times `body`, as for requests. */
  namespaceBytes?: Size | undefined
  /** Maximum number of requests per second from all access tokens of one namespace. Default: no limit. */
  namespaceRate?: number | undefined
}

type NamespaceLimit = Extract<keyof GatewayLimits, `namespace${string}`>

/** Options of `gateway`. */
export interface GatewayOptions {
  /**
   * Secret of at least 32 characters. Whoever has it may do everything. Requests send it as a bearer token, and browsers on the login page.
   * Default: none. The gateway then serves only programs and browsers on this machine.
   */
  secret?: string | undefined
  /** Namespaces to serve. Default: all that the node has joined, except those with an `encryptionKey`. */
  namespaces?: readonly string[] | undefined
  /**
   * Pools to serve, with all their namespaces. Default: none if `namespaces` is given. Otherwise all that the node has opened, except those
   * with an `encryptionKey`.
   */
  pools?: readonly string[] | undefined
  /**
   * Also offer changes of members, leadership, access tokens and pools, and the deletion of namespaces. Default: true with a `secret`.
   */
  admin?: boolean | undefined
  /**
   * Addresses of reverse proxies that speak TLS with the clients, such as `10.0.0.7` or `10.0.0.0/24`. Requests from other machines must
   * come through one of them, or over TLS. Their `X-Forwarded-*` headers are believed.
   */
  proxies?: readonly string[] | undefined
  /** Serve the dashboard at `/`. Default true. */
  dashboard?: boolean | undefined
  limits?: GatewayLimits | undefined
}

/** The checked options of a gateway, with all defaults. */
export interface ResolvedGatewayOptions {
  readonly secret: string | undefined
  readonly namespaces: readonly string[] | undefined
  readonly pools: readonly string[] | undefined
  readonly admin: boolean
  readonly proxies: BlockList
  readonly dashboard: boolean
  readonly limits: InNumbers<Omit<GatewayLimits, NamespaceLimit>> & Partial<Record<NamespaceLimit, number>>
}

const MIN_SECRET = 32

/** @throws InvalidArgumentError */
export function resolveGatewayOptions (options: GatewayOptions = {}): ResolvedGatewayOptions {
  checkOptions(options, ['secret', 'namespaces', 'pools', 'admin', 'proxies', 'dashboard', 'limits'], 'the options of gateway')
  const { secret, namespaces, pools, limits } = options
  if (secret !== undefined && (typeof secret !== 'string' || secret.length < MIN_SECRET)) {
    throw new InvalidArgumentError(`The secret of the gateway must have at least ${MIN_SECRET} characters: ` +
      'create one with "raftmesh keygen" or "openssl rand -base64 32"')
  }
  warnIfBlank(secret, 'The secret of the gateway')
  checkNames(namespaces, 'namespaces')
  checkNames(pools, 'pools')
  const known = ['body', 'requests', 'streams', 'failedLogins', 'namespaceRequests', 'namespaceStreams', 'namespaceBytes', 'namespaceRate']
  checkOptions(limits, known, 'the limits of gateway')
  const limit = (name: keyof GatewayLimits, fallback: number, max: number): number => {
    return checkNumber(limits?.[name], fallback, `limits.${name}`, { min: 1, max, integer: true })
  }
  const optional = (name: NamespaceLimit, max: number): number | undefined => limits?.[name] === undefined ? undefined : limit(name, 1, max)
  return {
    secret,
    namespaces,
    pools: pools ?? (namespaces === undefined ? undefined : []),
    admin: checkBoolean(options.admin, secret !== undefined, 'admin'),
    proxies: parseProxies(options.proxies ?? []),
    dashboard: checkBoolean(options.dashboard, true, 'dashboard'),
    limits: {
      body: checkSize(limits?.body, 8 << 20, 'limits.body', { min: 1, max: 64 << 20, integer: true }),
      requests: limit('requests', 1_000, 100_000),
      streams: limit('streams', 4_000, 100_000),
      failedLogins: limit('failedLogins', 20, 1_000_000),
      namespaceRequests: optional('namespaceRequests', 100_000),
      namespaceStreams: optional('namespaceStreams', 100_000),
      namespaceBytes: limits?.namespaceBytes === undefined
        ? undefined
        : checkSize(limits.namespaceBytes, 1, 'limits.namespaceBytes', { min: 1, max: 2 ** 31, integer: true }),
      namespaceRate: optional('namespaceRate', 1_000_000)
    }
  }
}

function checkNames (names: readonly string[] | undefined, option: string): void {
  if (names !== undefined && !Array.isArray(names)) {
    throw new InvalidArgumentError(`${option} must be an array of names, got ${describe(names)}`)
  }
  for (const name of names ?? []) checkNamespace(name)
}

function parseProxies (proxies: readonly string[]): BlockList {
  const list = new BlockList()
  for (const proxy of proxies) {
    const [address = '', bits, ...rest] = String(proxy).split('/')
    const version = isIP(address)
    const length = bits === undefined ? undefined : Number(bits)
    const isLength = length === undefined || (/^\d{1,3}$/.test(bits ?? '') && length <= (version === 4 ? 32 : 128))
    if (version === 0 || rest.length > 0 || !isLength) {
      throw new InvalidArgumentError(`${describe(proxy)} is not the address of a proxy: use one such as 10.0.0.7 or 10.0.0.0/24`)
    }
    const family = version === 4 ? 'ipv4' : 'ipv6'
    if (length === undefined) list.addAddress(address, family)
    else list.addSubnet(address, length, family)
  }
  return list
}
