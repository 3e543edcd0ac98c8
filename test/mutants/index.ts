import { damage } from './damage.js'
import { election } from './election.js'
import { groups } from './groups.js'
import { membership } from './membership.js'
import type { Mutant } from './mutant.js'
import { clients, engine, formation, storage } from './nodes.js'
import { offers } from './offers.js'
import { reads } from './reads.js'
import { recipes } from './recipes.js'
import { repeats } from './repeats.js'
import { replication } from './replication.js'
import { segments } from './segments.js'
import { snapshots } from './snapshots.js'

/** All bugs by area, in the order of the table in README.md. */
export const areas: ReadonlyArray<{ readonly title: string, readonly mutants: readonly Mutant[] }> = [
  { title: 'Election', mutants: election },
  { title: 'Replication', mutants: replication },
  { title: 'Membership', mutants: membership },
  { title: 'Snapshots', mutants: snapshots },
  { title: 'Reads and quiet groups', mutants: reads },
  { title: 'Offers', mutants: offers },
  { title: 'Engine', mutants: engine },
  { title: 'Storage and state machine', mutants: storage },
  { title: 'Segments', mutants: segments },
  { title: 'Damage', mutants: damage },
  { title: 'On top of the log', mutants: recipes },
  { title: 'Clients', mutants: clients },
  { title: 'Repeated writes', mutants: repeats },
  { title: 'Formation', mutants: formation },
  { title: 'Between groups', mutants: groups }
]

export const mutants: readonly Mutant[] = areas.flatMap(area => area.mutants)
