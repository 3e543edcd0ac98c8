import { Expirers } from './expirers.js'
import { Dispatchers } from './dispatchers.js'
import { Handlers } from './handlers.js'
import { Lockers } from './lockers.js'
import { Pollers } from './pollers.js'
import { Readers } from './readers.js'
import { Reporters } from './reporters.js'
import { Tenants } from './tenants.js'
import { Timekeepers } from './timekeepers.js'
import { Traders } from './traders.js'
import { Versions } from './versions.js'
import { Watchers } from './watchers.js'
import { Writers } from './writers.js'
import type { Program } from './program.js'
import type { World } from '../world.js'

export const programKinds = ['versions', 'watchers', 'lockers', 'writers', 'handlers', 'timekeepers', 'readers', 'expirers', 'dispatchers', 'pollers'] as const
/** No plan draws the reporters, the tenants and the traders. They have suites of their own. */
export type ProgramKind = typeof programKinds[number] | 'reporters' | 'tenants' | 'traders'

const makers: Readonly<Record<ProgramKind, new (world: World) => Program>> = {
  versions: Versions, watchers: Watchers, lockers: Lockers, writers: Writers, handlers: Handlers, timekeepers: Timekeepers, readers: Readers,
  expirers: Expirers, dispatchers: Dispatchers, pollers: Pollers, reporters: Reporters, tenants: Tenants, traders: Traders
}

export const programsOf = (world: World, kinds: readonly ProgramKind[]): Program[] => kinds.map(kind => new makers[kind](world))
