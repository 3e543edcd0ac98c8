import { commands } from './args.js'
import type { CommandSpec } from './option-specs.js'

const PREFIX = 'RAFTMESH_'

/** Variables that raftmesh sets for the commands that it runs. Such a command may call raftmesh again. */
const FOR_CHILDREN = /^RAFTMESH_((LOCK|ELECTION)_(NAME|TOKEN)|QUEUE_(NAME|ITEM|ID|ATTEMPTS|TOKEN)|CRON_(JOB|TICK|ATTEMPT|TOKEN))$/

/** Returns whether Kubernetes has made a variable for a service that is named `raftmesh` or `raftmesh-…`. */
function isOfService (name: string, value: string): boolean {
  return /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name) ||
    (name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value))
}

/** Returns a warning for each `RAFTMESH_…` variable that no command reads. It leaves out the value, which may be a secret. */
export function unknownVariables (env: NodeJS.ProcessEnv): string[] {
  const ofFlags = Object.values<CommandSpec>(commands).flatMap(({ options }) => Object.values(options).flatMap(option => option.env ?? []))
  const known = [...new Set([...ofFlags, 'RAFTMESH_SECRET'])]
  return Object.entries(env).flatMap(([given, value = '']) => {
    // Only Windows ignores the case of a name.
    const name = process.platform === 'win32' ? given.toUpperCase() : given
    if (!name.toUpperCase().startsWith(PREFIX) || known.includes(name) || FOR_CHILDREN.test(name) || isOfService(name, value)) return []
    return [`The variable ${given} is unknown and has no effect. The nearest name is ${nearest(name.toUpperCase(), known)}`]
  })
}

function nearest (name: string, known: readonly string[]): string | undefined {
  const distances = known.map(each => editDistance(name, each))
  return known[distances.indexOf(Math.min(...distances))]
}

/** Returns the number of characters to insert or delete to turn `a` into `b`. A replacement counts twice, so shared parts weigh more. */
function editDistance (a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j)
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1]
    for (let j = 0; j < b.length; j++) next.push(a[i] === b[j] ? row[j] ?? 0 : 1 + Math.min(row[j + 1] ?? 0, next[j] ?? 0))
    row = next
  }
  return row[b.length] ?? 0
}
