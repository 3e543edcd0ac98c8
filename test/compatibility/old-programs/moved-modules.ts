/** Sources that have moved, by the start of their old and new paths in `src/`. The first match applies. */
const MOVED: ReadonlyArray<readonly [string, string]> = [
  ['node/service/create-node', 'create-node'],
  ['node/protocol/guarded-emitter', 'base/guarded-emitter'],
  ['node/member/membership/member-changes', 'protocol/member-changes'],
  ...['protocol', 'access', 'client'].map(folder => [`node/${folder}/`, `${folder}/`] as const),
  ['node/handle/json-', 'handle/json/json-'],
  ['node/handle/', 'handle/'],
  ...['node-context', 'node-pools', 'scrubs', 'stop-window', 'join-limit'].map(name => [`node/peers/${name}`, `node/context/${name}`] as const),
  ...['peers', 'relay'].map(folder => [`node/${folder}/`, `net/${folder}/`] as const),
  ['node/health/relays', 'net/peers/relays'],
  ['node/service/bootstrap-', 'net/bootstrap/bootstrap-'],
  ...['tcp-by-name', 'dht-records', 'connection-limit', 'foreign-relays', 'command-port', 'write-windows'].map(name => [`node/service/${name}`, `net/${name}`] as const),
  ...['leader-balancer', 'spread-plan', 'leader-edits'].map(name => [`node/leader/${name}`, `node/leader/${name}`] as const),
  ['node/member/requests/admission', 'node/member/requests/throttle'],
  ['node/successor/successor', 'node/restore/restored-group'],
  ['node/successor/', 'node/restore/'],
  ['engine/group/successor', 'engine/group/next-leader'],
  ['backup/store/succession', 'backup/store/event-markers'],
  ['base/group-origin', 'lineage/origin'],
  ['pool/seat', 'pool/directory-member'],
  ['pool/workers/shift', 'pool/workers/worker-session'],
  ['recipes/lock/line', 'recipes/lock/wait-queue'],
  ['machine/kv/rules/line', 'machine/kv/rules/wait-queue'],
  ['cli/backup-place', 'cli/backup-target'],
  ['node/backups/place-alarms', 'node/backups/target-alarms'],
  ['storage/directory/directory-place', 'storage/directory/remembered-directory'],
  ['base/async/deadlines', 'base/async/signals'],
  ['node/leader/', 'kv-service/leader/'],
  ['node/local-kv/', 'kv-service/local/']
]

/** Returns the path that a source of an earlier release has today. */
export function currentPath (file: string): string {
  const [from, to] = MOVED.find(([start]) => file.startsWith(`src/${start}`)) ?? ['', '']
  return file.replace(`src/${from}`, `src/${to}`)
}
