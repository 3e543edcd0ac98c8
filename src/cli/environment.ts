import { commandOf, commands } from './args.js'
import { UsageError } from './usage-error.js'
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

/**
 * Refuses variables that would leave a command without a key, a secret or TLS: empty ones, and those that lack their `_FILE`.
 *
 * @throws UsageError
 */
export function checkCredentials (parsed: Parsed, env: NodeJS.ProcessEnv): void {
  const { options } = commandOf(parsed)
  const lacks = (option: string): boolean => option in options && parsed.text(option) === undefined
  const hasHttp = parsed.text('http') !== undefined
  const hasMetrics = parsed.text('metrics') !== undefined
  const lacksTls = lacks('http-cert') && lacks('http-key')
  const hasSecret = !lacks('secret-file') || (env['RAFTMESH_SECRET'] ?? '') !== ''
  const checks: Array<[variables: string[], isMissing: boolean, effect: string]> = [
    [['RAFTMESH_KEY_FILE'], lacks('key-file'), 'no encryption key would be used'],
    [['RAFTMESH_ADMISSION'], lacks('admission') && !lacks('key-file'), 'every peer with the key could join'],
    [['RAFTMESH_SECRET', 'RAFTMESH_SECRET_FILE'], hasHttp && !hasSecret, 'the HTTP API would have no secret'],
    [['RAFTMESH_METRICS_SECRET_FILE'], hasMetrics && lacks('metrics-secret-file'), 'scrapers would need no secret'],
    [['RAFTMESH_HTTP_CERT', 'RAFTMESH_HTTP_KEY'], (hasHttp || hasMetrics) && lacksTls, 'HTTP would be served without TLS']
  ]
  for (const [variables, isMissing, effect] of checks) {
    const empty = isMissing ? variables.find(name => env[name] === '') : undefined
    if (empty === undefined) continue
    throw new UsageError(`The variable ${empty} is empty, so ${effect}: give it a value, or unset it if that is intended`, parsed.command)
  }
  // Other commands open nothing, and may run beside a program that reads such a variable.
  if (parsed.command !== 'start') return
  const unread = [['RAFTMESH_KEY', lacks('key-file')], ['RAFTMESH_METRICS_SECRET', hasMetrics && lacks('metrics-secret-file')]] as const
  for (const [name, isMissing] of unread) {
    if (!isMissing || env[name] === undefined) continue
    throw new UsageError(`No command reads the variable ${name}, so it would protect nothing: ` +
      `write its value to a file, and set ${name}_FILE to the path`, 'start')
  }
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
