import { describe } from '../../base/arguments.js'
import { tuneHeap } from '../../base/memory/tune-heap.js'
import { splitWarning } from '../../member/membership/split-warning.js'
import { checkNamespace } from '../../api/validate.js'
import { ConflictError, InvalidArgumentError, NamespaceDeletedError } from '../../errors.js'
import { FORMS, parseSize } from '../../base/values.js'
import { UsageError } from '../usage-error.js'
import { onClusterFailure, whenNodeFails } from '../failure.js'
import { httpOptions, httpServerOptions, metricsServerOptions } from './http.js'
import { poolOptionsOf, startPoolOptions } from './start-pool.js'
import { relayOptionsOf, startRelayOptions } from './start-relay.js'
import { commandLogger } from '../logger.js'
import { keyRing } from '../key-file.js'
import { dataDirOf } from '../data-dir.js'
import { errorText, toLogJson, warningLine } from '../output.js'
import { readToken } from '../token.js'
import { keyFile } from '../shared-options.js'
import { watchLeaderless } from '../leaderless.js'
import { systemClock } from '../../base/async/clock.js'
import { shell } from '../../base/shell.js'
import { hideSecretsInLog } from '../../secrets.js'
import { checkLocalOnly, furtherReach } from '../../mesh/local-only.js'
import { keyOption } from '../../api/protections.js'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { BackupOptions, BootstrapOptions, Cluster, JoinOptions, Preset } from '../../api/api.js'
import type { Command, OptionSpec, Parsed, RunContext } from '../command.js'
import type { Output } from '../output.js'
import type * as NodeDescriptions from '../../mesh/peers/describe-node.js'

const ONLY_THIS = 'For that one start, give no other --namespace'

/** Options of `start` for scheduled backups. */
const startBackupOptions = {
  'backup-to': { type: 'string', value: 'PLACE', help: 'back up all namespaces regularly to this directory or s3://bucket/prefix' },
  'backup-every': { type: 'string', value: 'MS', help: 'with --backup-to: time between two backups, such as 15m (default 1h)' },
  'backup-keep': { type: 'string', value: 'KEEP', help: 'with --backup-to: number of backups to keep, or an age such as 30d (default all)' }
} as const satisfies Record<string, OptionSpec>

function backupOptionsOf (parsed: Parsed): BackupOptions | undefined {
  const to = parsed.text('backup-to')
  if (to !== undefined) return { to, every: parsed.number('backup-every'), keep: parsed.text('backup-keep') }
  const stray = ['backup-every', 'backup-keep'].find(name => parsed.text(name) !== undefined)
  if (stray !== undefined) throw new UsageError(`--${stray} needs --backup-to, such as --backup-to /var/backups/raftmesh`, 'start')
  return undefined
}

/** Runs a node until `signal` aborts or the node fails, then shuts down cleanly; returns the exit code. */
export async function runStart (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const namespaces = [...new Set(parsed.list('namespace'))]
  if (namespaces.length > 1 && parsed.text('cluster') !== undefined) {
    throw new UsageError('--cluster needs exactly one --namespace', 'start')
  }
  const poolName = parsed.text('pool')
  if (namespaces.length === 0 && poolName === undefined && !parsed.flag('relay')) {
    throw new UsageError('start needs at least one --namespace, such as --namespace /raft/demo, or a --pool, or --relay', 'start')
  }
  const optional = parsed.list('optional')
  const unknown = optional.find(name => name !== poolName && !namespaces.includes(name))
  if (unknown !== undefined) {
    throw new UsageError(shell`--optional ${unknown} names nothing that this node opens: add --namespace ${unknown}`, 'start')
  }
  const options = { ...joinOptions(parsed), backups: backupOptionsOf(parsed), ...keyOption(await keyRing(parsed)) }
  const { KEEP_FAILED, resolveJoinOptions } = await import('../../api/options.js')
  // Check all options before the node starts.
  for (const namespace of namespaces) checkNamespace(namespace)
  const { isLocalOnly } = await namingFlags(() => resolveJoinOptions(options))
  const poolOptions = await namingFlags(async () => await poolOptionsOf(parsed, options))
  const relay = relayOptionsOf(parsed, options.encryptionKey)
  const http = await httpServerOptions(parsed, namespaces)
  const metrics = await metricsServerOptions(parsed, http)

  const dataDir = await dataDirOf(parsed)
  const tell = teller(output, parsed.flag('json'))
  const connections = parsed.number('max-connections')
  const listen = parsed.list('listen')
  const announce = parsed.list('announce')
  const { parseBootstrap } = await import('../../mesh/bootstrap/bootstrap-dialer.js')
  const bootstrap = parseBootstrap(parsed.list('join'))
  const mdns = parsed.flag('mdns')
  await checkListen(bootstrap, listen, mdns)
  const hosted = namespaces.at(0) ?? poolName
  if (isLocalOnly === true && hosted !== undefined) {
    // `join` checks this too, but only when the data directory is open.
    const { checkAddress } = await import('../../api/address.js')
    const parse = (flag: string): Multiaddr[] => parsed.list(flag).map(address => checkAddress(address, flag))
    checkLocalOnly(hosted, furtherReach({ listen: parse('listen'), announce: parse('announce'), bootstrap, mdns }))
  }
  const operatorToken = await readToken(parsed)
  for (const message of await listenWarnings(listen)) output.err(warningLine(message, parsed.flag('json')))
  const names = await import('../../mesh/peers/describe-node.js')
  const { createNode } = await import('../../create-node.js')
  await using node = await createNode({
    logger: commandLogger('outage'),
    dataDir,
    diskReserve: sizeOf(parsed, 'disk-reserve'),
    name: parsed.text('name'),
    bootstrap,
    limits: connections === undefined ? undefined : { connections },
    mdns,
    relay,
    signal,
    ...(operatorToken === undefined ? {} : { operatorToken }),
    listen: listen.length > 0 ? listen : undefined,
    announce: announce.length > 0 ? announce : undefined
  })
  // A failure before `whenNodeFails` is reported by that, or by the join that it ends.
  node.addEventListener('failed', () => {})
  const addresses = node.addresses().map(String)
  tell('node', { peer: node.peerId.toString(), addresses, data: dataDir },
    () => [`node ${node.peerId.toString()}`, ...addresses.map(address => `  listening on ${address}`)])
  if (relay !== undefined) {
    const hasKey = relay.encryptionKey !== undefined
    tell('relay', { hasKey }, () => [`  relay for ${hasKey ? 'nodes that have the key' : 'all nodes'}`])
  }
  // Before the namespaces are joined, so that /ready can tell that they are not.
  await using web = http === undefined ? undefined : await (await import('../../addons/gateway/index.js')).serveHttp(node, http)
  if (web !== undefined) {
    const offer = http?.secret === undefined ? 'probes (the HTTP API needs --secret-file or --no-secret)' : 'HTTP API and dashboard'
    tell('http', { url: web.url }, () => [`  ${offer} at ${web.url}`])
  }
  if (metrics !== undefined) {
    const url = `${(await node.serveHttp({ ...metrics, metricsOnly: true })).url}/metrics`
    tell('metrics', { url }, () => [`  metrics at ${url}`])
  }
  node.addEventListener('name', ({ detail }) => {
    tell('name', { peer: detail.peer.toString(), name: detail.name, addresses: detail.addresses.map(String) },
      () => [`member ${names.describeNode(detail)}`])
  })
  node.addEventListener('bootstrap', ({ detail: { address, connected, failures, error } }) => {
    if (connected || failures === 1) {
      tell('bootstrap', { address, connected, error: error?.message },
        () => [connected ? `connected to ${address}` : error === undefined ? `lost ${address}` : errorText(error)])
    }
  })

  let failed = false
  const stopped = new Promise<void>(resolve => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => { resolve() }, { once: true })
  })
  const isShared = namespaces.length > 1 || poolName !== undefined
  const joinNamespace = async (namespace: string): Promise<void> => {
    const onDeleted = (): void => { tell('deleted', { namespace }, () => [`${namespace}: deleted`]) }
    const onFailure = (error: Error): void => {
      failed = true
      tell('failed', { namespace, error: error.message }, () => [`${namespace}: failed: ${errorText(error)}`])
    }
    const own = { ...options, optional: optional.includes(namespace), ...isShared ? { [KEEP_FAILED as symbol]: true } : {} }
    const cluster = await node.join(namespace, own).catch((error: unknown) => {
      if (error instanceof NamespaceDeletedError) onDeleted()
      // A recovered namespace that refuses to serve must not stop the others.
      else if (error instanceof ConflictError && isShared) onFailure(new ConflictError(`${error.message}. ${ONLY_THIS}`, { cause: error }))
      else throw error
    })
    if (cluster === undefined) return
    cluster.addEventListener('deleted', onDeleted)
    report(cluster, tell, names)
    onClusterFailure(cluster, onFailure)
  }
  const openPool = async (pool: string): Promise<void> => {
    await node.pool(pool, { ...poolOptions, optional: optional.includes(pool) })
    const directory = node.raft.joined(pool)
    if (directory !== undefined) report(directory, tell, names)
    tell('pool', { pool, zone: poolOptions.zone }, () =>
      [shell`${pool}: this node is in the pool; "raftmesh pool status ${pool}" shows it`])
  }
  // At the same time, because a new node may wait some seconds for the peers of each.
  await Promise.all([...namespaces.map(joinNamespace), ...poolName === undefined ? [] : [openPool(poolName)]])
  if (poolName === undefined && relay === undefined && namespaces.every(namespace => node.raft.isDeleted(namespace))) {
    throw new NamespaceDeletedError(`${namespaces.join(', ')} ${namespaces.length === 1 ? 'was' : 'were'} deleted. To use a name again, ` +
      'run "raftmesh drop-data" on each of its nodes, or start one with --bootstrap-mode force and the others with --cluster')
  }
  if (poolName === undefined && relay === undefined && namespaces.every(namespace => node.raft.joined(namespace) === undefined)) return 1
  const failure = await Promise.race([whenNodeFails(node.raft), stopped])
  if (failure !== undefined) {
    // Also with --leave, the node stays a member: it continues with its data after a restart.
    tell('stopping', { leave: false, error: failure }, () => [`stopping: ${failure}`])
    return 1
  }
  const leave = parsed.flag('leave')
  tell('stopping', { leave }, () => [leave ? 'stopping: leaving the groups for good' : 'stopping: handing leadership over'])
  await node.stop({ leave, onProgress: missing => { tell('leaving', { pool: poolName, missing }, () => [`${poolName}: ${missing}`]) } })
  tell('stopped', {}, () => ['stopped'])
  return failed ? 1 : 0
}

function sizeOf (parsed: Parsed, option: string): number | undefined {
  const text = parsed.text(option)
  const bytes = text === undefined ? undefined : parseSize(text)
  if (text !== undefined && !((bytes ?? -1) >= 0)) throw new UsageError(`--${option} must be ${FORMS.size}, got ${describe(text)}`, 'start')
  return bytes
}

/** createNode checks this too, but names its own options. */
async function checkListen (join: readonly Multiaddr[], listen: readonly string[], mdns: boolean): Promise<void> {
  if (mdns && listen.length === 0) {
    throw new UsageError('--mdns finds nodes on other machines, which cannot reach this one, ' +
      'because it listens only on loopback: add --listen, such as --listen /ip4/0.0.0.0/tcp/4001', 'start')
  }
  const { isLoopback } = await import('../../mesh/peers/addresses.js')
  const elsewhere = listen.length > 0 ? undefined : join.find(address => !isLoopback(address))
  if (elsewhere === undefined) return
  throw new UsageError(`${elsewhere.toString()} is on another machine, whose nodes cannot reach this one, ` +
    'because it listens only on loopback: add --listen, such as --listen /ip4/0.0.0.0/tcp/4001', 'start')
}

/** Many servers accept IPv4 on `[::]` too, but libp2p does not. */
export async function listenWarnings (listen: readonly string[]): Promise<string[]> {
  const { checkAddresses } = await import('../../api/address.js')
  const addresses = checkAddresses(listen, 'listen')
  if (addresses.some(address => address.startsWith('/ip4/'))) return []
  return addresses.flatMap(address => /^\/ip6\/::\/tcp\/(\d+)/.exec(address)?.[1] ?? [])
    .map(port => `--listen [::]:${port} accepts only IPv6. If other nodes use IPv4, add --listen 0.0.0.0:${port}`)
}

export function joinOptions (parsed: Parsed): JoinOptions {
  const founders = parsed.list('founder')
  const expect = parsed.number('expect')
  const mode = parsed.text('bootstrap-mode') ?? (expect !== undefined ? 'expect' : founders.length > 0 ? 'founders' : undefined)
  return {
    preset: parsed.text('preset') as Preset | undefined,
    timeouts: { heartbeat: parsed.number('heartbeat'), election: parsed.number('election'), request: parsed.number('request-timeout') },
    snapshots: {
      interval: parsed.number('snapshot-interval'),
      threshold: parsed.number('snapshot-threshold'),
      trailing: parsed.number('snapshot-trailing'),
      retain: parsed.number('snapshot-retain')
    },
    ...parsed.text('admission') === undefined ? {} : { admission: parsed.text('admission') as JoinOptions['admission'] },
    maxVoters: parsed.number('max-voters'),
    minVoters: parsed.number('min-voters'),
    role: parsed.flag('learner') ? 'learner' : 'voter',
    replaceAfter: parsed.number('replace-after'),
    removeAfter: parsed.number('remove-after'),
    clusterId: parsed.text('cluster'),
    repair: !parsed.flag('no-repair'),
    bootstrap: {
      mode: mode as BootstrapOptions['mode'],
      timeout: parsed.number('bootstrap-timeout'),
      threshold: parsed.number('bootstrap-threshold'),
      expect,
      founders: founders.length > 0 ? founders : undefined
    }
  }
}

/** The flags whose values only the library checks, by the names of their options. */
const FLAGS: Readonly<Record<string, string>> = {
  'maxVoters': '--max-voters',
  'minVoters': '--min-voters',
  'replaceAfter': '--replace-after',
  'removeAfter': '--remove-after',
  'repairAfter': '--repair-after',
  'backups.to': '--backup-to',
  'backups.every': '--backup-every',
  'backups.keep': '--backup-keep',
  'timeouts.heartbeat': '--heartbeat',
  'timeouts.election': '--election',
  'timeouts.request': '--request-timeout',
  'snapshots.interval': '--snapshot-interval',
  'snapshots.threshold': '--snapshot-threshold',
  'snapshots.trailing': '--snapshot-trailing',
  'snapshots.retain': '--snapshot-retain',
  'bootstrap.threshold': '--bootstrap-threshold'
}

/** Runs a check of options. Its error names the flags that they came from. */
async function namingFlags<T> (check: () => T | Promise<T>): Promise<T> {
  try {
    return await check()
  } catch (error) {
    if (error instanceof InvalidArgumentError) {
      error.message = Object.entries(FLAGS).reduce((text, [option, flag]) => text.replaceAll(option, flag), error.message)
    }
    throw error
  }
}

type Tell = (event: string, fields: Record<string, unknown>, text: () => string[]) => void

function teller (output: Output, json: boolean): Tell {
  return (event, fields, text) => {
    if (json) output.out(toLogJson({ level: levelOf(event, fields), event, time: new Date().toISOString(), ...fields }))
    else for (const line of text()) output.out(hideSecretsInLog(line))
  }
}

/** Returns how serious an event is, so that log collectors can filter by it. */
function levelOf (event: string, { error, otherGroups }: Record<string, unknown>): 'info' | 'warn' | 'error' {
  if (event === 'waiting') return 'warn'
  if (event === 'failed' || (event === 'stopping' && error !== undefined)) return 'error'
  return error !== undefined || (Array.isArray(otherGroups) && otherGroups.length > 0) ? 'warn' : 'info'
}

/** Prints the events of a namespace as they happen. */
function report (cluster: Cluster, tell: Tell, { describeNode, mainAddress }: typeof NodeDescriptions): void {
  const { namespace } = cluster
  watchLeaderless(cluster, systemClock, faults => {
    tell('waiting', { namespace, faults }, () => [`${namespace}: waiting for a leader: ${faults.join(', and ')}`])
  })
  cluster.addEventListener('formation', ({ detail: { phase, detail, elapsedMs } }) => {
    tell('formation', { namespace, phase, detail, elapsedMs }, () => [`${namespace}: ${detail} (${Math.round(elapsedMs)} ms)`])
  })
  cluster.addEventListener('state', ({ detail: { state, previous } }) => {
    tell('state', { namespace, state, previous }, () => [`${namespace}: ${previous} → ${state}`])
  })
  cluster.addEventListener('leader', ({ detail: { leader, term } }) => {
    const member = cluster.members().find(({ peer }) => peer.equals(leader))
    const named = member?.name === undefined ? '' : `: ${member.name} at ${mainAddress(member) ?? 'an unknown address'}`
    tell('leader', { namespace, leader: leader?.toString() ?? null, name: member?.name, term },
      () => [`${namespace}: ${leader === undefined ? 'no leader' : `leader ${leader.toString()}`}, term ${term}${named}`])
  })
  cluster.addEventListener('members', ({ detail: { members } }) => {
    tell('members', { namespace, members: members.map(m => ({ peer: m.peer.toString(), name: m.name, voter: m.voter })) },
      () => [`${namespace}: members ${members.map(m => `${describeNode(m)}${m.voter ? '' : ' (learner)'}`).join(', ')}`])
  })
  cluster.addEventListener('split', ({ detail: { clusterId, otherGroups } }) => {
    tell('split', { namespace, clusterId, otherGroups }, () => [otherGroups.length > 0
      ? splitWarning(namespace, clusterId, otherGroups)
      : `${namespace}: no other group of this name is in sight any more`])
  })
}

/** Options of `raftmesh start`. Each can also be set by an environment variable: `--listen` by `RAFTMESH_LISTEN`. */
const startOptions = withEnvironment({
  namespace: { type: 'string', multiple: true, short: 'n', value: 'NS', help: 'join this namespace, such as /raft/demo (repeatable)' },
  optional: {
    type: 'string', multiple: true, value: 'NS',
    help: 'get ready while too few nodes run this --namespace or --pool, so that a rolling update can add or drop it (repeatable)'
  },
  ...startPoolOptions,
  ...startRelayOptions,
  ...startBackupOptions,
  listen: {
    type: 'string', multiple: true, short: 'l', value: 'MULTIADDR',
    help: 'listen on this address, such as 0.0.0.0:4001, or [::]:4001 for IPv6 only (repeatable; default 127.0.0.1:0, this machine only)'
  },
  announce: {
    type: 'string', multiple: true, value: 'MULTIADDR',
    help: 'address under which other nodes reach this one, for example behind NAT (repeatable; default: those of --listen)'
  },
  join: {
    type: 'string',
    multiple: true,
    short: 'j',
    value: 'MULTIADDR',
    help: 'connect to this node of the mesh (repeatable; the first node of a mesh needs none)'
  },
  data: { type: 'string', short: 'd', value: 'DIR', help: 'data directory (default ./raftmesh-data)' },
  'disk-reserve': {
    type: 'string', value: 'SIZE',
    help: 'free disk space below which writes that need more are refused (default 512MiB, at most 5 % of the disk; 0 turns it off)'
  },
  name: { type: 'string', value: 'NAME', help: 'name of this node in lists of members, logs and the dashboard (default: the host name)' },
  preset: { type: 'string', value: 'NAME', help: 'timeouts: local, regional (default) or global' },
  heartbeat: { type: 'string', value: 'MS', help: 'time between two heartbeats of a leader (default: from the preset)' },
  election: { type: 'string', value: 'MS', help: 'silence of a leader after which others may replace it (default: from the preset)' },
  'request-timeout': { type: 'string', value: 'MS', help: 'how long an operation may take (default: from the preset)' },
  'bootstrap-mode': { type: 'string', value: 'MODE', help: 'auto (default), expect, join, force or founders' },
  expect: { type: 'string', value: 'N', help: 'form the group with exactly N founders, at most 9 (implies --bootstrap-mode expect)' },
  founder: {
    type: 'string', multiple: true, value: 'PEER',
    help: 'peer id of a founder (repeatable; implies --bootstrap-mode founders)'
  },
  'bootstrap-timeout': { type: 'string', value: 'MS', help: 'duration of the formation phase (default 10000)' },
  'bootstrap-threshold': {
    type: 'string', value: '0..1',
    help: 'part of that duration after which nodes form a group together (default 0.8)'
  },
  cluster: { type: 'string', value: 'ID', help: 'join only the group with this cluster id, and set data of another group aside' },
  learner: { type: 'boolean', help: 'stay a learner, which follows and reads but never votes' },
  'max-voters': { type: 'string', value: 'N', help: 'maximum number of voters, from 1 to 9; further members are learners (default 5)' },
  'min-voters': { type: 'string', value: 'N', help: 'number of voters down to which orderly stops shrink a group (default 3)' },
  'replace-after': {
    type: 'string', value: 'MS',
    help: 'give the vote of a voter to a learner when it has been unreachable for this long (default 10000)'
  },
  'remove-after': {
    type: 'string', value: 'MS',
    help: 'remove a member when it has been unreachable for this long (default 86400000)'
  },
  'max-connections': { type: 'string', value: 'N', help: 'number of connections at which only members are accepted (default 4096)' },
  admission: {
    type: 'string', value: 'HOW',
    help: 'who may join: open, key or allow-list (default: key with --key-file, otherwise only this machine)'
  },
  'snapshot-interval': { type: 'string', value: 'MS', help: 'time between two checks whether a snapshot is due (default 120000)' },
  'snapshot-threshold': { type: 'string', value: 'N', help: 'new log entries that make a snapshot worthwhile (default 8192)' },
  'snapshot-trailing': { type: 'string', value: 'N', help: 'log entries to keep behind a snapshot (default 10240)' },
  'snapshot-retain': { type: 'string', value: 'N', help: 'number of snapshots to keep (default 3)' },
  'no-repair': { type: 'boolean', help: 'let a namespace fail if its data is damaged, and do not get it again from the other members' },
  leave: { type: 'boolean', help: 'leave the groups and the pool for good when stopped: for machines whose disk does not come back' },
  ...keyFile,
  'token-file': {
    type: 'string', value: 'FILE',
    help: 'file with a secret of at least 32 characters, with which others may change the members of this node from elsewhere'
  },
  ...httpOptions,
  mdns: { type: 'boolean', help: 'also find other nodes on the local network (needs --listen)' },
  json: { type: 'boolean', help: 'print events as JSON lines' }
})

function withEnvironment<T extends Record<string, OptionSpec>> (options: T): T {
  const named = Object.entries(options).map(([name, spec]) => {
    return [name, { ...spec, env: `RAFTMESH_${name.toUpperCase().replaceAll('-', '_')}` }]
  })
  return Object.fromEntries(named) as T
}

export const startCommands = {
  start: {
    positionals: [],
    summary: 'run a node that is a member of one or more namespaces or of a pool, or a relay',
    options: startOptions,
    run: async (parsed, context) => {
      tuneHeap()
      return await runStart(parsed, context)
    }
  }
} as const satisfies Record<string, Command>
