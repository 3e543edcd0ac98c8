import { commandOf, commands } from './args.js'
import type { CommandSpec, Parsed } from './command.js'

const PREFIX = 'RAFTMESH_'

/** Variables that raftmesh sets for the commands that it runs. Such a command may call raftmesh again. */
const FOR_CHILDREN = /^RAFTMESH_((LOCK|ELECTION)_(NAME|TOKEN)|QUEUE_(NAME|ITEM|ID|KEY|ATTEMPTS|TOKEN)|CRON_(JOB|TICK|ATTEMPT|TOKEN))$/

/** Returns whether Kubernetes has made a variable for a service that is named `raftmesh` or `raftmesh-…`. */
function isOfService (name: string, value: string): boolean {
  return /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name) ||
    (name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value))
}

/** Returns a warning for each `RAFTMESH_…` variable that no command reads. It leaves out the value, which may be a secret. */
export function unknownVariables (env: NodeJS.ProcessEnv): string[] {
  const ofFlags = Object.values<CommandSpec>(commands).flatMap(({ options }) => Object.values(options).flatMap(option => option.env ?? []))
  const known = [...new Set([...ofFlags, 'RAFTMESH_SECRET', 'RAFTMESH_PATCH_LIBP2P'])]
  return Object.entries(env).flatMap(([given, value = '']) => {
    // Only Windows ignores the case of a name.
    const name = process.platform === 'win32' ? given.toUpperCase() : given
    if (!name.toUpperCase().startsWith(PREFIX) || known.includes(name) || FOR_CHILDREN.test(name) || isOfService(name, value)) return []
    return [`The variable ${given} is unknown and has no effect. The nearest name is ${nearest(name.toUpperCase(), known)}`]
  })
}

/** Returns a warning for each empty variable that leaves a command without a key, a token, a secret or TLS. */
export function emptyCredentials (parsed: Parsed, env: NodeJS.ProcessEnv): string[] {
  const { options } = commandOf(parsed)
  const lacks = (option: string): boolean => option in options && parsed.text(option) === undefined
  const hasHttp = parsed.text('http') !== undefined
  const hasMetrics = parsed.text('metrics') !== undefined
  const lacksTls = lacks('http-cert') && lacks('http-key')
  const hasSecret = !lacks('secret-file') || (env['RAFTMESH_SECRET'] ?? '') !== ''
  const checks: Array<[variables: string[], isMissing: boolean, effect: string]> = [
    [['RAFTMESH_KEY_FILE'], lacks('key-file'), 'no encryption key is used'],
    [['RAFTMESH_TOKEN_FILE'], lacks('token-file'), 'no operator token is used'],
    [['RAFTMESH_SECRET', 'RAFTMESH_SECRET_FILE'], hasHttp && !hasSecret, 'HTTP clients need no secret'],
    [['RAFTMESH_METRICS_SECRET_FILE'], hasMetrics && lacks('metrics-secret-file'), 'scrapers need no secret'],
    [['RAFTMESH_HTTP_CERT', 'RAFTMESH_HTTP_KEY'], (hasHttp || hasMetrics) && lacksTls, 'HTTP is served without TLS']
  ]
  // Not refused, because a compose file sets a variable to the empty text if it has no value for it.
  return checks.flatMap(([variables, isMissing, effect]) => variables.filter(name => isMissing && env[name] === '')
    .map(name => `The variable ${name} is empty, so ${effect}: give it a value, or unset it if that is intended`))
}

function nearest (name: string, known: readonly string[]): string | undefined {
  if (known.includes(`${name}_FILE`)) return `${name}_FILE, which takes the path of a file`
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
