import { BlockList, isIP } from 'node:net'
import { checkBoolean, checkNumber, checkOptions, checkSize, describe, quote } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { checkNamespace } from '../../api/validate.js'
import { checkSecret } from './secret.js'
import type { InNumbers } from '../../base/values.js'
import type { GatewayLimits, GatewayOptions, RaftNode } from '../../api/api.js'

/** The part of a node that a gateway uses. A libp2p node of your own can provide it, too. */
export type GatewayNode = Pick<RaftNode, 'raft' | 'peerId' | 'addresses'> & Partial<Pick<RaftNode, 'pools'>>

type NamespaceLimit = Extract<keyof GatewayLimits, `namespace${string}`>

/** The checked options of a gateway, with all defaults. */
export interface ResolvedGatewayOptions {
  /** False opens the API to this machine. Undefined opens it only to access tokens. */
  readonly secret: string | false | undefined
  readonly namespaces: readonly string[] | undefined
  readonly pools: readonly string[] | undefined
  readonly admin: boolean
  readonly proxies: BlockList
  readonly dashboard: boolean
  readonly limits: InNumbers<Omit<GatewayLimits, NamespaceLimit>> & Partial<Record<NamespaceLimit, number>>
}

export const DEFAULT_STREAMS = 4_000
export const GATEWAY_OPTIONS = ['secret', 'namespaces', 'pools', 'admin', 'proxies', 'dashboard', 'limits']

/** @throws InvalidArgumentError */
export function resolveGatewayOptions (options: GatewayOptions = {}): ResolvedGatewayOptions {
  checkOptions(options, GATEWAY_OPTIONS, 'the options of gateway')
  const { secret, namespaces, pools, limits } = options
  checkSecret(options, 'The secret of the gateway')
  if (secret === undefined && options.admin === true) {
    throw new InvalidArgumentError('A gateway with admin: true needs a secret, or secret: false if no proxy leads to it')
  }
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
    admin: checkBoolean(options.admin, typeof secret === 'string', 'admin'),
    proxies: parseProxies(options.proxies ?? []),
    dashboard: checkBoolean(options.dashboard, true, 'dashboard'),
    limits: {
      body: checkSize(limits?.body, 8 << 20, 'limits.body', { min: 1, max: 64 << 20, integer: true }),
      requests: limit('requests', 1_000, 100_000),
      streams: limit('streams', DEFAULT_STREAMS, 100_000),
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
      throw new InvalidArgumentError(`${quote(proxy)} is not the address of a proxy: use one such as 10.0.0.7 or 10.0.0.0/24`)
    }
    const family = version === 4 ? 'ipv4' : 'ipv6'
    if (length === undefined) list.addAddress(address, family)
    else list.addSubnet(address, length, family)
  }
  return list
}
