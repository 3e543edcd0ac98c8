import { shell } from '../base/shell.js'

/** Where a message is shown to somebody who writes no program. */
export type Audience = 'cli' | 'http'

/** A phrase for programs, and what replaces it. `$1` is the first group. Without `http`, the command line's text is shown there, too. */
type Rewording = readonly [phrase: RegExp, cli: string | typeof scopeFlag, http?: string]

const OPERATOR = 'ask the operator of this node to'

/**
 * Phrases that name an option or a call. Keep a row for as long as a supported version sends its phrase. A message may quote the user's
 * text, so a phrase has enough of its sentence. Earlier rows come first.
 */
export const REWORDINGS: readonly Rewording[] = [
  [/give join\(\) or client\(\) the namespace's encryptionKey/g,
    "pass the namespace's key with --key-file FILE, or set RAFTMESH_KEY_FILE", `${OPERATOR} give it the namespace's key`],
  [/give join\(\) on that node the namespace's encryptionKey/g, "start that node with the namespace's key (--key-file FILE)"],
  [/give join\(\) the namespace's encryptionKey/g, "start it with the namespace's key (--key-file FILE)"],
  [/give that node the namespace's encryptionKey, or give none to this one/g,
    "leave out --key-file and RAFTMESH_KEY_FILE, or give that node the namespace's key", `${OPERATOR} give all nodes the same key`],
  [/join with that key as encryptionKey, and with encryptAtRest/g, 'pass that key with --key-file FILE'],
  [/add that key to encryptionKey again/g, 'add that key to the file of --key-file again'],
  [/, or as encryptionKey/g, ''],
  [/(?<=Give all its members and clients )an encryptionKey/g, 'a --key-file'],
  [/(?<=or set |without a key needs )(?:directory\.)?admission: 'open'/g, '--admission open'],
  [/(?<=To wait for it, set )bootstrap\.mode "join"/g, '--bootstrap-mode join'],
  [/admission "key" needs an encryptionKey/g, '--admission key needs --key-file'],
  [/admission "allow-list" needs bootstrap\.mode "founders" or an encryptionKey/g, '--admission allow-list needs --founder or --key-file'],
  [/the same bootstrap\.mode, and the same expect or founders/g, 'the same --bootstrap-mode, and the same --expect or --founder'],
  [/bootstrap\.mode "expect" needs bootstrap\.expect/g, '--bootstrap-mode expect needs --expect'],
  [/bootstrap\.mode "founders" needs bootstrap\.founders/g, '--bootstrap-mode founders needs --founder'],
  [/can be false only with bootstrap\.mode "expect"/g, 'can be false only with --bootstrap-mode expect'],
  [/Choose one by its cluster id/g, 'Choose one with --cluster ID', 'Choose one by its cluster id'],
  [/(?<=found each other \()bootstrap\.expect|^bootstrap\.expect(?= must )/g, '--expect'],
  [/(?<=waits for the founders [^(]*\()bootstrap\.founders|^bootstrap\.founders(?= must | names a peer)/g, '--founder'],
  [/bootstrap\.timeout(?=\), then founds a group)|^bootstrap\.timeout(?= must )/g, '--bootstrap-timeout'],
  [/Start a node that all can reach with relay: true, or forward a port to each node, or set announce to/g,
    'Start a node that all can reach with --relay, or forward a port to each node, or set --announce to',
    'The operator can start a node that all can reach as a relay, forward a port to each node, or announce'],
  [/open (\S+) with optional: true/g, 'start it with --optional $1', `${OPERATOR} make $1 optional`],
  [/give the nodes the option backups/g, 'start the nodes with --backup-to', `${OPERATOR} start the nodes with a target for backups`],
  [/(?<=The certificate and the key) in the option \w+(?= cannot be used)/g, ' of --http-cert and --http-key'],
  [/(?<=^|\. |Cannot read )tlsFiles\.(\w+)(?= is not in PEM format|: )/g, '--http-$1'],
  [/(?<=may run a second time\. Raise )(\w+)/g, '--$1', '$1'],
  [/raise limits\.connections/g, 'raise --max-connections'],
  [/(?<=are allowed|accepts more than \w+) \(limits\.\w+\)/g, ''],
  [/A member must call cluster\.authorize\('([^']*)'\)/g, 'An administrator must run "raftmesh authorize NS $1"'],
  [/Call cluster\.authorize\('([^']*)'\) first/g, 'Run "raftmesh authorize NS $1" first'],
  [/call dropData\('([^']*)'\) on each of its nodes and join it again/g, 'run "raftmesh drop-data $1" on each of its nodes and start them'],
  [/call dropData\('([^']*)'\) on this node, and join again/g, 'run "raftmesh drop-data $1 --yes" on this node, and start it again'],
  [/call dropData\('([^']*)'\) on this node, and do not join the namespace again/g,
    'stop this node, run "raftmesh drop-data $1 --yes" on it, and start it without the namespace'],
  [/join it with bootstrap\.mode 'force' on one node, and with the new clusterId on the others/g,
    'start one node with --bootstrap-mode force, and the others with --cluster and the new id'],
  [/A member must call cluster\.setRole\('([^']*)', '(\w+)'\)/g, 'An administrator must run "raftmesh role NS $1 $2"'],
  [/In its directory (\S+), a member must call cluster\.setRole\('([^']*)', '(\w+)'\)/g,
    'An administrator must run "raftmesh role $1 $2 $3"'],
  [/with \{ prefix \} for some keys only/g, 'with --prefix for some keys only'],
  [/(?<=allows this is |allow this are | and |rule for )\{ (prefix|queue|lock|log|config): ("(?:[^"\\\p{Cc}]|\\["\\])*") \}/gu,
    scopeFlag, '{ "$1": $2 }'],
  [/(?<=allows this is |allow this are | and |rule for )\{ cron: true \}/g, '--cron', '{ "cron": true }'],
  [/members\(\) lists those that are/g, '"raftmesh members" lists those that are', 'GET /v1/members lists those that are'],
  [/see "member ls" or members\(\)/g, 'see "raftmesh members"', 'see GET /v1/members'],
  [/"raftmesh member add" or addVoter\(\), or call joinVoter\(\) on the node itself/g, '"raftmesh member add"', 'PUT /v1/members/{peer}'],
  [/"raftmesh member add", or call joinVoter\(\) here/g, '"raftmesh member add"', 'PUT /v1/members/{peer} on a member'],
  [/"raftmesh status" and stats\(\)\.pendingMerges list /g, '"raftmesh status" lists '],
  [/"raftmesh ready" or ready\(\)/g, '"raftmesh ready"'],
  [/ or migrationReport\(\)/g, ''],
  [/, or with the option clusterId/g, ''],
  [/ \(option (?:encoding|ignoreFields|ttlUnit|format|backup)\)/g, ''],
  // The flag --leave of start gives this message too, and has no --force.
  [/(?<=, )or leave with force\b(?: \(option of leave and leaveAll\))?/g, 'or run "raftmesh leave NS --force" while this node runs,'],
  [/(?<=, )or use force\b/g, 'or use --force', 'or use force=true (for PUT, "force": true in the body)'],
  [/(?<=, )((?:or )?delete it with) force\b/g, '$1 --force', '$1 force=true'],
  // Older nodes advise to delete the data directory, which holds the other namespaces too.
  [/to delete the group(?: with its data, call destroy\(\)|, stop the node and delete its data)/g,
    'to delete the group with its data, run "raftmesh destroy NS"', 'to delete the group with its data, use DELETE /v1/namespace'],
  [/restart one node with bootstrap\.mode "force"/g, 'restart one node with --bootstrap-mode "force"'],
  [/try again after a pause, or raise timeouts\.request/g, 'try again after a pause, or raise --timeout', 'or try again after a pause'],
  [/start this node with the option "machine"/g, 'run this node in the program that has that state machine'],
  [/pass ifExists, update it, or remove it first/g, 'change it with "raftmesh cron update", or remove it first', 'change or remove it'],
  [/run it once with whilePaused/g, 'run it once with --while-paused', 'run it once with whilePaused=true'],
  [/confirm its sequence with listed/g, 'confirm its sequence with --listed',
    'confirm its sequence with listed=true (for POST, in the body)'],
  [/confirm that with missingStayOff/g, 'confirm that with --missing-stay-off', 'confirm that with "missingStayOff": true'],
  [/, and set timeZone to /g, ', and set --time-zone to ', ', and set "timeZone" to '],
  [/restore it with replace/g, 'restore it with --replace'],
  [/recover it with force/g, 'recover it with --force', 'recover it with "force": true'],
  [/and change it with setQuota\(\)/g, 'and change it with "raftmesh quota"', 'and change it with PUT /v1/quota'],
  [/set the option replicas to (\w+)/g, 'use --replicas $1'],
  [/open it again with directory\.clusterId '(\w+)'/g, 'start this node with --pool-cluster $1', `${OPERATOR} choose the directory $1`],
  [/To begin a new one, call node\.pool\(\) again/g, 'To begin a new one, restart its nodes'],
  [/make a pool with replicas: 1/g, 'make a pool with --replicas 1'],
  [/the peers in its option peers/g, 'the peers of --peer', 'the peers that it was given'],
  [/too old for the option accessToken/g, 'too old for access tokens'],
  [/, or scan without the option ttls/g, ''],
  [/: create another one with (the node's |node\.services\.raft\.)client\(\)/g, ': try again'],
  [/(, because its node has stopped)(: await all calls before stop\(\) or shutdown\(\))?/g, '$1: try again, or use another node'],
  [/: call node\.pool\(\) again/g, ': try again, or use another node'],
  [/: call join\('[^']*'\) first/g, ': use a node that has'],
  [/close the handle and join again to come back/g, 'add it again with "raftmesh member add"', 'use another node'],
  [/is closed on this node: join it again/g, 'is closed on this node: try again when it has started, or use another node']
]

/** Returns the flag for a scope. `json` is its name. */
function scopeFlag (_scope: string, kind: string, json: string): string {
  return shell`--${kind} ${JSON.parse(json) as string}`
}

/** Replaces the options and calls that a message recommends by the flags, commands or routes that its reader has. */
export function fitAdvice (message: string, audience: Audience): string {
  return REWORDINGS.reduce((text, [phrase, cli, http = cli]) => {
    const wording = audience === 'cli' ? cli : http
    return typeof wording === 'string' ? text.replace(phrase, wording) : text.replace(phrase, wording)
  }, message)
}
