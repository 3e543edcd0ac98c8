import type { CommandSpec, OptionSpec } from '../shared-options.js'

/** Options of `start` for the HTTP gateway. */
export const httpOptions = {
  http: {
    type: 'string', value: 'ADDRESS:PORT',
    help: 'serve the HTTP API and the dashboard there, such as 127.0.0.1:8080 (other addresses need a secret and TLS)'
  },
  'secret-file': { type: 'string', value: 'FILE', help: 'file with the secret that HTTP clients need (or set RAFTMESH_SECRET)' },
  'http-cert': { type: 'string', value: 'FILE', help: 'serve HTTPS with this certificate (PEM)' },
  'http-key': { type: 'string', value: 'FILE', help: 'private key of the certificate (PEM)' },
  'http-proxy': {
    type: 'string', multiple: true, value: 'ADDRESS',
    help: 'address or subnet of a reverse proxy that speaks TLS with the clients (repeatable)'
  },
  'http-namespace': {
    type: 'string', multiple: true, value: 'NS',
    help: 'with --key-file: serve this namespace to HTTP clients, which do not need the key (repeatable)'
  },
  'http-admin': { type: 'boolean', help: 'offer changes of members, leadership and access tokens even without a secret' }
} as const satisfies Record<string, OptionSpec>

export const devCommand = {
  positionals: [],
  summary: 'try raftmesh: three nodes with sample data and the dashboard, until Ctrl-C',
  options: {
    port: { type: 'string', value: 'PORT', help: 'port of the dashboard (default 8080, or any free one if that is taken)' }
  }
} as const satisfies CommandSpec
