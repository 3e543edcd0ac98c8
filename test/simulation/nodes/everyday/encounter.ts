import type { Story } from './story.js'
import type { Random } from '../../random.js'

/** Two groups with the same name, and nodes that want to join one of them and can see both. */
export interface Encounter {
  readonly joiners: number
  /** The groups that lose their majority for a while, just before the other nodes start. */
  readonly stricken: ReadonlyArray<0 | 1>
  readonly awayMs: number
  /** Time from the start of the joining nodes until they meet the other group. */
  readonly meetAfterMs: number
}

const GROUPS = [[0, 1, 2], [3, 4, 5]]
/** Neither of two open groups waits, so a node that confuses them would get wrong results. */
export const BOTH_SERVE = { admission: 'open' } as const

export function drawEncounter (random: Random): Encounter {
  return {
    joiners: random.int(1, 3),
    stricken: random.pick([[], [0], [0], [1], [0, 1]]),
    awayMs: random.int(1, 40) * 1_000,
    meetAfterMs: random.pick([0, 1_000, 5_000, 20_000])
  }
}

export function storyOfEncounter ({ joiners, stricken, awayMs, meetAfterMs }: Encounter): Story {
  return {
    name: 'nodes join a group while another one of the same name is in sight',
    setting: { nodes: 6, later: joiners, founded: GROUPS, join: BOTH_SERVE, entries: machine => machine >= 3 && machine < 6 ? GROUPS[1] : GROUPS[0] },
    groupsInTheEnd: 2,
    run: async people => {
      const groups = GROUPS.map(group => group.map(i => people.node(i)))
      await people.start(people.all)
      await people.ready(...people.all)
      const away = stricken.flatMap(group => groups[group].slice(0, 2))
      for (const node of away) await people.kill(node)
      const newcomers = Array.from({ length: joiners }, () => people.newcomer())
      await people.start(newcomers)
      await people.sleep(meetAfterMs)
      people.introduce(newcomers[0], groups[1][2])
      await people.sleep(2_000)
      // Each acknowledged write must be in the group that its handle names.
      const written = newcomers.map(async node => { await people.writeAtLast(node, 120_000) })
      await people.sleep(awayMs)
      await people.start(away)
      await Promise.all(written)
      await people.ready(...people.all, ...newcomers)
    }
  }
}
