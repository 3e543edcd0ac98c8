import { httpOptions } from './http-options.js'
import { keyFile } from '../shared-options.js'
import type { OptionSpec } from '../shared-options.js'

/** Options of `raftmesh start`. Each can also be set by an environment variable: `--listen` by `RAFTMESH_LISTEN`. */
export const startOptions = withEnvironment({
  namespace: { type: 'string', multiple: true, short: 'n', value: 'NS', help: 'join this namespace, such as /raft/demo (repeatable)' },
  listen: {
    type: 'string', multiple: true, short: 'l', value: 'MULTIADDR',
    help: 'listen on this address, such as 0.0.0.0:4001 (repeatable; default 127.0.0.1:0, this machine only)'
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
  'replace-after': {
    type: 'string', value: 'MS',
    help: 'give the vote of a voter to a learner when it has been unreachable for this long (default 10000)'
  },
  'remove-after': {
    type: 'string', value: 'MS',
    help: 'remove a member when it has been unreachable for this long (default 86400000)'
  },
  'max-connections': { type: 'string', value: 'N', help: 'number of connections at which only members are accepted (default 4096)' },
  admission: { type: 'string', value: 'HOW', help: 'who may join: open, key or allow-list (default: key with --key-file, otherwise open)' },
  'snapshot-interval': { type: 'string', value: 'MS', help: 'time between two snapshots (default 120000)' },
  'snapshot-threshold': { type: 'string', value: 'N', help: 'new log entries that make a snapshot worthwhile (default 8192)' },
  'snapshot-trailing': { type: 'string', value: 'N', help: 'log entries to keep behind a snapshot (default 10240)' },
  'snapshot-retain': { type: 'string', value: 'N', help: 'number of snapshots to keep (default 3)' },
  'no-repair': { type: 'boolean', help: 'let a namespace fail if its data is damaged, and do not get it again from the other members' },
  leave: { type: 'boolean', help: 'leave the groups for good when stopped: for machines whose disk does not come back' },
  ...keyFile,
  'token-file': {
    type: 'string', value: 'FILE',
    help: 'file with a secret of at least 32 characters, with which others may change the members of this node from elsewhere'
  },
  ...httpOptions,
  mdns: { type: 'boolean', help: 'also find other nodes on the local network' },
  json: { type: 'boolean', help: 'print events as JSON lines' }
})

function withEnvironment<T extends Record<string, OptionSpec>> (options: T): T {
  const named = Object.entries(options).map(([name, spec]) => {
    return [name, { ...spec, env: `RAFTMESH_${name.toUpperCase().replaceAll('-', '_')}` }]
  })
  return Object.fromEntries(named) as T
}
