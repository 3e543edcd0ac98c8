import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { parseAddress, toUrl } from '../shared/address.js'

export interface Options {
  readonly addr: string
  readonly data: string
  /** Undefined for a standalone server. */
  readonly raft: RaftOptions | undefined
}

export interface RaftOptions {
  readonly secret: string
  readonly bootstrap: boolean
  readonly bind: string
  readonly advertise: string | undefined
  readonly volume: string
  /** Whether the volume is still empty. */
  readonly isNew: boolean
  /** Undefined if the cluster API has no address of its own. */
  readonly clusterAddr: string | undefined
  readonly clusterTlsOnly: boolean
  /** URL under which the others reach this node. */
  readonly httpAddr: string
  /** Undefined if no flag decides it. */
  readonly encrypt: boolean | undefined
  readonly warnings: readonly string[]
}

const DEFAULT_VOLUME = 'data/raft'
const CLUSTER_PORT = 9_090

const flags = {
  raft: { type: 'boolean' },
  'raft-secret': { type: 'string' },
  'raft-bootstrap': { type: 'boolean' },
  'raft-bind': { type: 'string' },
  'raft-advertise': { type: 'string' },
  'raft-vol': { type: 'string' },
  addr: { type: 'string', default: '127.0.0.1:8080' },
  'cluster-addr': { type: 'string' },
  'cluster-advertise': { type: 'string' },
  'cluster-tls-only': { type: 'boolean' },
  data: { type: 'string', default: 'data' },
  encrypt: { type: 'boolean' },
  'no-encrypt': { type: 'boolean' }
} as const

/** Reads the command line. `secretVariable`: the value of RAFT_SECRET. Throws an error for the user if something is wrong. */
export function readOptions (args: readonly string[], secretVariable = ''): Options {
  const { values } = parseArgs({ args: [...args], options: flags })
  const { addr, data } = values
  const { port } = parseAddress(addr)
  if (values.encrypt === true && values['no-encrypt'] === true) throw new Error('--encrypt and --no-encrypt contradict each other: give only one')

  const volume = values['raft-vol'] ?? DEFAULT_VOLUME
  const flag = Object.keys(values).find(name => /^(raft|cluster-|encrypt)/.test(name))
  // A member that ran standalone would accept actions that its cluster never sees.
  const usedVolume = [volume, join(data, 'raft')].find(hasFiles)
  if (flag === undefined && secretVariable === '' && usedVolume === undefined) return { addr, data, raft: undefined }

  const secret = values['raft-secret'] ?? secretVariable
  if (secret.trim() === '') {
    const reason = flag === undefined && usedVolume !== undefined ? `, because ${usedVolume} has Raft data` : ''
    throw new Error(`--raft-secret (or the variable RAFT_SECRET) is required${reason}: use the same long random text on all nodes`)
  }

  const advertised = values['cluster-advertise']
  // Only a node that advertises the default port opens it. Otherwise two nodes could not share a machine without further flags.
  const usesDefaultPort = values['cluster-addr'] === undefined && port !== CLUSTER_PORT &&
    advertised?.endsWith(`:${CLUSTER_PORT}`) === true && !advertised.includes('://')
  const listen = usesDefaultPort ? `:${CLUSTER_PORT}` : values['cluster-addr']
  const clusterAddr = listen === addr ? undefined : listen
  const clusterTlsOnly = usesDefaultPort || values['cluster-tls-only'] === true
  if (clusterTlsOnly && clusterAddr === undefined) throw new Error('--cluster-tls-only needs a --cluster-addr that differs from --addr')
  const bind = values['raft-bind'] ?? ':8081'
  const advertise = values['raft-advertise']
  for (const address of [bind, advertise, clusterAddr]) if (address !== undefined) parseAddress(address)
  const httpAddr = toUrl(advertised ?? clusterAddr ?? addr, clusterTlsOnly ? 'https' : 'http')
  if (!URL.canParse(httpAddr)) throw new Error(`--cluster-advertise ${advertised} is invalid: write it like api1.example.com:9090`)

  const warnings = [
    ...advertise === undefined ? [`--raft-advertise is missing, so the other nodes get the addresses of this machine for ${bind}`] : [],
    ...advertised === undefined ? [`--cluster-advertise is missing, so the other nodes get ${httpAddr}`] : []
  ]
  const encrypt = values['no-encrypt'] === true ? false : values.encrypt
  const bootstrap = values['raft-bootstrap'] === true
  const isNew = !hasFiles(volume)
  return { addr, data, raft: { secret, bootstrap, bind, advertise, volume, isNew, clusterAddr, clusterTlsOnly, httpAddr, encrypt, warnings } }
}

/** The root of a new file system has `lost+found`. */
function hasFiles (directory: string): boolean { return existsSync(directory) && readdirSync(directory).some(name => name !== 'lost+found') }
