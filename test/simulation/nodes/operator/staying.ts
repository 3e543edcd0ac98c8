import { LOOK_MS, short } from './history.js'
import { runs } from './following.js'
import type { OperatorWorld } from './operator-world.js'
import type { Client } from '../../../../src/requests/client/client.js'

/** A group works for a client once it has had a leader, and the client has reached all its running members, for this long. */
const WORKS_MS = 5_000

interface Departure { readonly who: string, readonly from: string, readonly to: string, readonly at: number }

/** Checks that a client stays with a group that works. A group that has given way takes no writes, so a later write shows that it worked. */
export class Staying {
  private readonly seen = new WeakMap<Client, { readonly group: string, readonly worksSince: number }>()
  private readonly departures: Departure[] = []

  constructor (private readonly world: OperatorWorld) {}

  look (): void {
    const { world } = this
    const { history, mesh, scheduler: { now } } = world
    for (const { node, clients } of world.crews) {
      for (const [who, client] of clients) {
        const [group, before] = [client.clusterId as string, this.seen.get(client)]
        if (before !== undefined && before.group !== group) {
          world.trace(`${who} goes from ${short(before.group)} to ${short(group)}`)
          if (now - before.worksSince > WORKS_MS && this.works(before.group)) this.departures.push({ who, from: before.group, to: group, at: now })
        }
        const works = this.works(group) && world.nodesOf(group).filter(runs).every(member => mesh.reachable(node, member))
        this.seen.set(client, { group, worksSince: works ? Math.min(now, before?.group === group ? before.worksSince : now) : Infinity })
      }
    }
    const wrong = this.departures.find(({ from, at }) => history.hasWritten(from, at) && history.ledMs(from, at, now) >= now - at)
    if (wrong !== undefined) world.fail('a client stays with a group that works', `${wrong.who} has left ${short(wrong.from)} for ${short(wrong.to)} at ${wrong.at}`)
  }

  private works (group: string): boolean {
    const { history, scheduler: { now } } = this.world
    return history.ledMs(group, now - LOOK_MS / 2, now) > 0
  }
}
