import { randomInt } from 'node:crypto'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { NETWORKS } from './open-network.js'
import { KINDS } from './plan.js'
import { SHOP_KINDS } from './shop/plan.js'
import type { NetworkChoice } from './open-network.js'
import type { Kind } from './plan.js'
import type { ShopKind } from './shop/plan.js'

export interface FaultOptions { readonly ms: number, readonly seed: number, readonly nodes: 3 | 5, readonly kinds: readonly Kind[], readonly network: NetworkChoice }

export interface ShopOptions extends Omit<FaultOptions, 'nodes' | 'kinds'> {
  readonly kinds: readonly ShopKind[]
  /** Number of orders that are finished before the first fault. */
  readonly orders: number
  readonly page: string
  readonly release: string | undefined
  readonly installs: string | undefined
}

export const help = `npm run test:faults [-- OPTIONS]

  --minutes N   how long faults are made to happen (default 1)
  --seed S      which faults, a whole number (default: any, and told)
  --nodes N     3 (default) or 5
  --only LIST   of ${KINDS.join(', ')} (default: all)
  --network N   proxy, namespaces, or auto (default): namespaces where this machine allows them, or else the proxy

  --shop          runs a small shop, installed from the tarball, in the place of bare nodes. --only then takes
                  ${SHOP_KINDS.join(', ')}
  --orders N      finishes this many orders before the first fault (default 0)
  --page FILE     where its timeline is drawn (default dist/shop.svg)
  --release C     runs it on this commit (default: on the working tree, after an upgrade from the last release)
  --installs DIR  keeps its installations there, and uses those of earlier runs. Delete them after a change of the package`

export class UsageError extends Error {
  constructor (message: string) {
    super(message)
    this.name = 'UsageError'
  }
}

/** Returns undefined for --help. */
export function parseOptions (argv: readonly string[]): FaultOptions | ShopOptions | undefined {
  const values = parse(argv)
  if (values.help === true) return undefined
  const minutes = values.minutes === undefined ? 1 : Number(values.minutes)
  if (!(minutes > 0 && minutes <= 10_080)) throw new UsageError(`--minutes must be a number above 0 and at most 10080, got "${values.minutes}"`)
  const seed = values.seed === undefined ? randomInt(1, 1_000_000) : Number(values.seed)
  if (!Number.isInteger(seed) || seed < 0 || seed > 0xffffffff || values.seed === '') throw new UsageError(`--seed must be a whole number from 0 to 4294967295, got "${values.seed}"`)
  const network = NETWORKS.find(name => name === (values.network ?? 'auto'))
  if (network === undefined) throw new UsageError(`--network takes ${NETWORKS.join(', ')}, got "${values.network}"`)
  const common = { ms: minutes * 60_000, seed, network }
  const misplaced = (values.shop === true ? ['nodes'] as const : ['orders', 'page', 'release', 'installs'] as const).find(name => values[name] !== undefined)
  if (misplaced !== undefined) throw new UsageError(`--${misplaced} works only ${values.shop === true ? 'without' : 'with'} --shop`)
  if (values.shop === true) {
    const { only, page = 'dist/shop.svg', release, installs } = values
    const orders = Number(values.orders ?? 0)
    if (!Number.isInteger(orders) || orders < 0) throw new UsageError(`--orders must be a whole number from 0 on, got "${values.orders}"`)
    return { ...common, kinds: kindsOf(only, SHOP_KINDS), orders, page: resolve(page), release, installs: installs === undefined ? undefined : resolve(installs) }
  }
  const nodes = Number(values.nodes ?? 3)
  if (nodes !== 3 && nodes !== 5) throw new UsageError(`--nodes takes 3 or 5, got "${values.nodes}"`)
  return { ...common, nodes, kinds: kindsOf(values.only, KINDS) }
}

function kindsOf<K extends string> (list: string | undefined, all: readonly K[]): K[] {
  const only: readonly string[] = list?.split(',').map(kind => kind.trim()) ?? all
  const unknown = only.find(kind => !all.includes(kind as K))
  if (unknown !== undefined) throw new UsageError(`--only takes ${all.join(', ')}, separated by commas, got "${unknown}"`)
  return all.filter(kind => only.includes(kind))
}

type TextOption = 'minutes' | 'seed' | 'nodes' | 'only' | 'network' | 'orders' | 'page' | 'release' | 'installs'

function parse (argv: readonly string[]): { help?: boolean, shop?: boolean } & Partial<Record<TextOption, string>> {
  const text = { type: 'string' } as const
  try {
    return parseArgs({
      args: [...argv],
      options: {
        help: { type: 'boolean', short: 'h' }, shop: { type: 'boolean' },
        minutes: text, seed: text, nodes: text, only: text, network: text, orders: text, page: text, release: text, installs: text
      }
    }).values
  } catch (error) {
    throw new UsageError((error as Error).message)
  }
}
