import { join } from 'node:path'
import { root } from '../../old-version.js'
import { toJson } from '../read.js'
import { NAMESPACES, readContent as readSet10 } from '../set-10/node.js'
import type { Host } from '../set-10/node.js'

/** The fixtures of one release, with command set 11 or later. */
export interface FixtureSet {
  readonly commandSet: number
  /** Folder of the fixtures. */
  readonly data: string
  /** Returns what a program can read of the namespaces, as JSON data. */
  readonly readContent: (host: Host) => Promise<object>
}

export const SET_11: FixtureSet = { commandSet: 11, data: join(root, 'test/fixtures/set-11/data'), readContent }

/** The fixtures that are a whole group. `backups` has a backup of each namespace of `stopped`, and `restored` was made from them. */
export const FIXTURES = ['stopped', 'killed', 'backups', 'restored', 'recovered'] as const
/** The other voters of the group that `recovered` has replaced. */
export const LOST = ['lost-a', 'lost-b'] as const

export const clusterIds = ({ clusters }: Host): Array<string | undefined> => NAMESPACES.map(name => clusters[name].clusterId)

async function readContent (host: Host): Promise<object> {
  const { jobs } = host.clusters
  return {
    ...await readSet10(host),
    ...toJson({ orders: await jobs.keys({ prefix: 'orders/' }), quota: await jobs.quota() }) as object
  }
}
