import type { OptionSpec } from './command.js'

export const keyFile = {
  'key-file': {
    type: 'string',
    value: 'FILE',
    env: 'RAFTMESH_KEY_FILE',
    help: 'file with the encryption key of the namespaces, one line of base64; further lines are other keys still in use'
  }
} as const satisfies Record<string, OptionSpec>

export const reach = {
  ...keyFile,
  data: {
    type: 'string', short: 'd', value: 'DIR', env: 'RAFTMESH_DATA',
    help: 'use the node that runs on this data directory (default ./raftmesh-data)'
  },
  peer: {
    type: 'string', multiple: true, value: 'MULTIADDR', env: 'RAFTMESH_PEER', unless: 'data',
    help: 'or use the node at this address, such as node1:4001 or /ip4/10.0.0.1/tcp/4001 (repeatable)'
  },
  timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default 10000)' },
  json: { type: 'boolean', help: 'print JSON' }
} as const satisfies Record<string, OptionSpec>

/** The option `--timeout` of a command that waits for a pool. */
export const eachRequest = { ...reach.timeout, help: 'give up a single request after this many ms (default 10000)' } as const

export const rights = {
  'token-file': {
    type: 'string',
    value: 'FILE',
    env: 'RAFTMESH_TOKEN_FILE',
    help: 'with --peer: file with the operator token of that node, to act with its rights (--data needs none)'
  }
} as const satisfies Record<string, OptionSpec>

/** Options of a command that is for a running node, and not for one of its namespaces. */
export const wholeNode = {
  ...rights,
  data: reach.data,
  peer: reach.peer,
  json: reach.json,
  'key-file': { ...reach['key-file'], help: 'with --peer through a relay: file with the key of that relay' }
} as const

export const stopped = {
  data: {
    type: 'string', short: 'd', value: 'DIR', env: 'RAFTMESH_DATA',
    help: 'data directory of a node that is not running (default ./raftmesh-data)'
  },
  ...keyFile,
  json: { type: 'boolean', help: 'print JSON' }
} as const satisfies Record<string, OptionSpec>

/** Advice for an argument that looks like an option. */
export const DASHES = 'write an argument that begins with a dash after --, for example: raftmesh set NS KEY -- -1'
