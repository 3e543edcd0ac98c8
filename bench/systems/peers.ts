/** Finds or builds the programs of other projects. Each function returns undefined, and says why, if that is not possible. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { sourcePath } from '../support/source-path.js'

export type PeerName = 'etcd' | 'hashicorp-raft'
export const PEERS: readonly PeerName[] = ['etcd', 'hashicorp-raft']

/** A program of another project, to compare raftmesh with. */
export interface PeerProgram { readonly command: string, readonly version: string }

/** A server, and the command of the program that loads it with the project's own client. */
export interface PeerPrograms { readonly server: PeerProgram, readonly client: string }

type Say = (text: string) => void

export function findEtcd (say: Say): PeerPrograms | undefined {
  const client = build('etcd-load', 'etcd', './load', 'comparison with etcd', say)
  if (client === undefined) return undefined
  const server = findEtcdServer(say)
  return server === undefined ? undefined : { server, client }
}

export function findEtcdServer (say: Say): PeerProgram | undefined {
  return installed('etcd', /etcd Version: (\S+)/) ?? buildServer('etcd', 'etcd', 'go.etcd.io/etcd/server/v3', say)
}

export function findNats (say: Say): PeerPrograms | undefined {
  const client = build('nats-load', 'nats', './load', 'comparison with NATS', say)
  if (client === undefined) return undefined
  const found = installed('nats-server', /v(\d\S+)/)
  const server = found !== undefined && canSyncAlways(found.version)
    ? found
    : buildServer('nats-server', 'nats', 'github.com/nats-io/nats-server/v2', say)
  return server === undefined ? undefined : { server, client }
}

export function findHashicorp (say: Say): PeerProgram | undefined {
  return buildServer('hashicorp-raft', 'hashicorp-raft', 'github.com/hashicorp/raft', say)
}

/** Returns the command of the program that sends HTTP requests at a fixed rate. */
export function buildHttpLoad (say: Say): string | undefined {
  return build('http-load', 'load', './http', 'fixed rate for HTTP', say)
}

/** Returns whether this version of nats-server has the option `sync_interval`. */
export function canSyncAlways (version: string): boolean {
  return version.localeCompare('2.10', 'en', { numeric: true }) >= 0
}

/** Returns the version of an installed npm package. */
export function packageVersion (name: string): string {
  return (createRequire(import.meta.url)(`${name}/package.json`) as { version: string }).version
}

function installed (command: string, pattern: RegExp): PeerProgram | undefined {
  const { status, stdout } = spawnSync(command, ['--version'], { encoding: 'utf8' })
  const version = status === 0 ? pattern.exec(stdout)?.[1] : undefined
  return version === undefined ? undefined : { command, version }
}

/** `module` is the one whose version is that of the server. */
function buildServer (name: string, folder: string, module: string, say: Say): PeerProgram | undefined {
  const command = build(name, folder, '.', `comparison with ${name}`, say)
  if (command === undefined) return undefined
  const line = readFileSync(sourcePath(`peers/${folder}/go.mod`), 'utf8').split('\n').find(line => line.includes(`${module} v`))
  return { command, version: line?.split(' v')[1]?.trim() ?? 'unknown' }
}

/** Builds the package `main` of a module in `bench/peers/`. Go downloads the sources from its module proxy. */
function build (name: string, folder: string, main: string, purpose: string, say: Say): string | undefined {
  if (spawnSync('go', ['version']).status !== 0) {
    say(`no ${purpose}: install Go, so that it is on the PATH`)
    return undefined
  }
  const directory = sourcePath('results/peers')
  mkdirSync(directory, { recursive: true })
  const command = join(directory, name)
  say(`building ${name} with Go, which can take some minutes the first time`)
  const { status, stderr } = spawnSync('go', ['build', '-o', command, main], { cwd: sourcePath(`peers/${folder}`), encoding: 'utf8' })
  if (status === 0) return command
  say(`no ${purpose}, because Go could not build ${name}: ${stderr.trim()}`)
  return undefined
}
