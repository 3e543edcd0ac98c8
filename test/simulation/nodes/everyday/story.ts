import type { EverydayWorld } from './everyday-world.js'
import type { People } from './people.js'
import type { Plan } from '../plan.js'
import type { JoinOptions } from '../../../../src/api/api.js'

/** The situation before a story begins. */
export interface Setting {
  /** Number of nodes, each on a machine of its own. */
  readonly nodes: number
  /** Number of new nodes that the story may create later. */
  readonly later?: number
  /** Returns the machines whose addresses a node knows at the start. By default, these are all first nodes. */
  readonly entries?: (machine: number) => readonly number[]
  /** If true, a node gets one DNS name for all of its `entries`. The name has its own address first. */
  readonly byName?: boolean
  /** Nodes that can dial, but cannot be dialed. */
  readonly homes?: readonly number[]
  /** Nodes that join no namespace. */
  readonly plain?: readonly number[]
  /** Options that programs pass to `join`. */
  readonly join?: JoinOptions
  /** Groups that are already on the disks, each with its founders. */
  readonly founded?: ReadonlyArray<readonly number[]>
  /** Number of groups that the story creates intentionally. */
  readonly groups?: number
  /** Number of namespaces that each node joins. */
  readonly namespaces?: number
  /** Mean time between two requests of a client, in ms. Default: 1,000. */
  readonly thinkMs?: number
  /** The network and the length of outages, for a story that causes faults. */
  readonly faults?: Pick<Plan, 'network' | 'outageMs'>
}

/** Describes what happens to the nodes of one mesh. */
export interface Story {
  readonly name: string
  readonly setting: Setting
  /** Number of groups at the end, if it is more than one. */
  readonly groupsInTheEnd?: number
  /** If true, `npm run test:long` runs the story, and `npm test` does not. */
  readonly isSlow?: boolean
  readonly run: (people: People, world: EverydayWorld) => Promise<void>
}
