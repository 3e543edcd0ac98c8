import { consistency, reach } from '../shared-options.js'
import type { CommandSpec } from '../shared-options.js'

const onVersion = {
  version: { type: 'string', value: 'N', help: 'only if the key is at this version; 0: only if there is no such key' }
} as const satisfies CommandSpec['options']

/** Commands that read and write keys. */
export const kvCommands = {
  set: {
    positionals: ['NS', 'KEY', 'VALUE'],
    summary: 'set a key (VALUE - reads standard input)',
    options: { ...onVersion, lease: { type: 'string', value: 'ID', help: 'delete the key when this lease ends' }, ...reach }
  },
  get: {
    positionals: ['NS', 'KEY'],
    summary: 'print the value of a key (exit code 1 if there is none)',
    options: { meta: { type: 'boolean', help: 'print the version, revisions and lease of the key, too' }, ...consistency, ...reach }
  },
  del: {
    positionals: ['NS', 'KEY'],
    summary: 'delete a key',
    options: { prefix: { type: 'boolean', help: 'delete all keys that start with KEY' }, ...onVersion, ...reach }
  },
  keys: {
    positionals: ['NS'],
    summary: 'list keys in order',
    options: {
      prefix: { type: 'string', value: 'PREFIX', help: 'only keys that start with this' },
      after: { type: 'string', value: 'KEY', help: 'only keys after this one' },
      limit: { type: 'string', value: 'N', least: 1, help: 'at most N keys' },
      ...consistency,
      ...reach
    }
  },
  txn: {
    positionals: ['NS', 'FILE'],
    summary: 'run a transaction: JSON with compare, then and else, as for the method txn (FILE - reads standard input)',
    options: reach
  },
  'lease grant': {
    positionals: ['NS'],
    summary: 'create a lease and print its id. It ends unless it is renewed',
    options: { ttl: { type: 'string', value: 'MS', help: 'how long it lasts without a renewal (default 10000)' }, ...reach }
  },
  'lease renew': { positionals: ['NS', 'ID'], summary: 'renew a lease once', options: reach },
  'lease revoke': { positionals: ['NS', 'ID'], summary: 'end a lease and delete its keys', options: reach },
  'lease show': { positionals: ['NS', 'ID'], summary: 'print how long a lease still lasts, and its keys', options: reach },
  'lease ls': { positionals: ['NS'], summary: 'list leases', options: reach },
  'election run': {
    positionals: ['NS', 'NAME', 'VALUE'],
    rest: 'CMD',
    summary: 'wait until this process leads, and then run a command. Observers see VALUE',
    options: {
      ttl: { type: 'string', value: 'MS', help: 'if raftmesh dies, others take over after this many ms (default 10000)' },
      ...reach
    }
  },
  'election leader': {
    positionals: ['NS', 'NAME'],
    summary: 'print the value of the present leader (exit code 1 if there is none)',
    options: reach
  }
} as const satisfies Record<string, CommandSpec>
