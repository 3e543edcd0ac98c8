import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export type PeerName = 'etcd' | 'hashicorp-raft'
export const PEERS: readonly PeerName[] = ['etcd', 'hashicorp-raft']

/** A program of another project, to compare raftmesh with. */
export interface PeerProgram { readonly command: string, readonly version: string }

/** The module whose version is that of the program. */
const MODULES: Readonly<Record<PeerName, string>> = { etcd: 'go.etcd.io/etcd/server/v3', 'hashicorp-raft': 'github.com/hashicorp/raft' }

/**
 * Returns etcd from the PATH, or builds the program in `bench/peers/` with Go, which downloads its sources from Go's module proxy. Returns
 * undefined, and says why, if neither is possible.
 */
export function findPeer (name: PeerName, say: (text: string) => void): PeerProgram | undefined {
  const installed = name === 'etcd' ? etcdVersion() : undefined
  if (installed !== undefined) return { command: 'etcd', version: installed }
  return build({ name, folder: name, main: '.', module: MODULES[name], needs: name === 'etcd' ? 'Go or etcd' : 'Go' }, say)
}

/** Builds the program that puts load on etcd's locks. Returns undefined, and says why, if that is not possible. */
export function buildEtcdLocks (say: (text: string) => void): PeerProgram | undefined {
  return build({ name: 'etcd-locks', folder: 'etcd', main: './locks', module: 'go.etcd.io/etcd/client/v3', needs: 'Go' }, say)
}

interface GoProgram {
  readonly name: string
  /** Folder of its go.mod in `bench/peers/`. `main` is its package there. */
  readonly folder: string
  readonly main: string
  readonly module: string
  /** Names the programs to install, in the advice for a machine without Go. */
  readonly needs: string
}

function build ({ name, folder, main, module, needs }: GoProgram, say: (text: string) => void): PeerProgram | undefined {
  if (spawnSync('go', ['version']).status !== 0) {
    say(`no comparison with ${name}: install ${needs}, so that it is on the PATH`)
    return undefined
  }
  const source = fileURLToPath(new URL(`../../../bench/peers/${folder}`, import.meta.url))
  const directory = fileURLToPath(new URL('../../../bench/results/peers', import.meta.url))
  mkdirSync(directory, { recursive: true })
  const command = join(directory, name)
  const version = versionIn(join(source, 'go.mod'), module)
  say(`building ${name} ${version} with Go, which takes some minutes the first time`)
  const { status, stderr } = spawnSync('go', ['build', '-o', command, main], { cwd: source, encoding: 'utf8' })
  if (status === 0) return { command, version }
  say(`no comparison with ${name}, because Go could not build it: ${stderr.trim()}`)
  return undefined
}

function etcdVersion (): string | undefined {
  const { status, stdout } = spawnSync('etcd', ['--version'], { encoding: 'utf8' })
  return status === 0 ? /etcd Version: (\S+)/.exec(stdout)?.[1] ?? 'unknown' : undefined
}

/** Returns the version of a module that a go.mod file requires. */
function versionIn (file: string, module: string): string {
  const line = readFileSync(file, 'utf8').split('\n').find(line => line.includes(`${module} v`))
  return line?.split(' v')[1]?.trim() ?? 'unknown'
}
