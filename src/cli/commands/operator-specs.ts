import { keyFile, reach, rights } from '../shared-options.js'
import type { CommandSpec } from '../shared-options.js'

const stopped = {
  data: {
    type: 'string', value: 'DIR', env: 'RAFTMESH_DATA',
    help: 'data directory of a node that is not running (default ./raftmesh-data)'
  },
  ...keyFile,
  json: { type: 'boolean', help: 'print JSON' }
} as const satisfies CommandSpec['options']

/** Commands for those who run the nodes. */
export const operatorCommands = {
  backup: {
    positionals: ['NS', 'FILE'],
    summary: 'write a backup of a namespace to a new file, while it is in use',
    options: { ...rights, ...reach }
  },
  import: {
    positionals: ['NS', 'FILE'],
    summary: 'write existing data: JSON lines or array, an export of etcd or Consul, or a directory (FILE - reads standard input)',
    options: {
      prefix: { type: 'string', value: 'PREFIX', help: 'put this before each key' },
      format: { type: 'string', value: 'FORMAT', help: 'plain, such as {"key":"k","value":"v"}, etcd or consul (default: recognized)' },
      encoding: { type: 'string', value: 'NAME', help: 'encoding of a file that is neither UTF-8 nor UTF-16, such as windows-1252' },
      'ignore-field': { type: 'string', multiple: true, value: 'NAME', help: 'leave out this field of the entries (repeatable)' },
      ...reach
    }
  },
  export: {
    positionals: ['NS', 'FILE'],
    summary: 'write keys and values to a new file, as the lines of JSON that import reads (FILE - is standard output)',
    options: { prefix: { type: 'string', value: 'PREFIX', help: 'only keys that start with this' }, ...reach }
  },
  restore: {
    positionals: ['FILE'],
    summary: 'make a new group from a backup, on a node that is not running',
    options: { namespace: { type: 'string', short: 'n', value: 'NS', help: 'name of the new namespace (required)' }, ...stopped }
  },
  inspect: { positionals: [], summary: 'show and check what a node holds that is not running', options: stopped },
  recover: {
    positionals: ['NS'],
    summary: 'replace a group that has lost its majority for good, from the data of one node that is not running',
    options: stopped
  },
  migrate: {
    positionals: [],
    summary: 'report on a data directory of format 1, or migrate its namespaces, on a node that is not running',
    options: {
      keep: {
        type: 'string', multiple: true, value: 'NS',
        help: 'make a new group from the data of this node, on one voter only (repeatable)'
      },
      report: {
        type: 'string', multiple: true, value: 'FILE',
        help: 'with --keep: output of "migrate --json" on another voter (repeatable)'
      },
      machine: {
        type: 'string', value: 'KIND',
        help: 'with --keep: built-in or own, if the data does not show which state machine it has'
      },
      follow: {
        type: 'string', multiple: true, value: 'NS',
        help: 'set the data aside, and join the group that another node kept (repeatable)'
      },
      cluster: { type: 'string', multiple: true, value: 'ID', help: 'for each --follow: the cluster id that --keep printed' },
      ...stopped
    }
  },
  id: {
    positionals: [],
    summary: 'print the peer id of a node, also before its first start',
    options: { data: stopped.data, json: stopped.json }
  },
  policy: { positionals: ['NS'], summary: 'show who may join, read and write', options: { ...rights, ...reach } },
  authorize: { positionals: ['NS', 'PEER'], summary: 'put a peer on the allow-list', options: { ...rights, ...reach } },
  deauthorize: {
    positionals: ['NS', 'PEER'],
    summary: 'take a peer off the allow-list, delete its roles and remove it from the group',
    options: { ...rights, ...reach }
  },
  role: {
    positionals: ['NS', 'PEER', 'ROLE'],
    summary: 'set what a peer may do as a client: none, read, write, admin, or default. The peer "*" stands for all others',
    options: { prefix: { type: 'string', value: 'PREFIX', help: 'only for keys that start with this' }, ...rights, ...reach }
  },
  completion: { positionals: ['SHELL'], summary: 'print a script that completes commands in bash, zsh or fish', options: {} }
} as const satisfies Record<string, CommandSpec>

