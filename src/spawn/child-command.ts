/** Decides how the process of a node is started, and refuses where the runtime cannot start it. */
import { existsSync } from 'node:fs'
import Module, { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { heapStartSettings } from '../base/memory/tune-heap.js'
import { UnavailableError } from '../errors.js'

/** The variables by which the loaders, agents, inspector, file watcher and `node:cluster` of the application would reach the child. */
const OWN_VARIABLES = ['NODE_OPTIONS', 'NODE_UNIQUE_ID', 'NODE_V8_COVERAGE', 'VSCODE_INSPECTOR_OPTIONS', 'WATCH_REPORT_DEPENDENCIES']
/**
 * The variable in which a child gets the process id of its application. The program of a node starts no process, so a process that has
 * this variable and uses `spawnNode` is a copy of the application, or was started by one. It never gets a child, so no chain can form.
 */
const PARENT_VARIABLE = 'RAFTMESH_SPAWNED_BY'
/** Exit code of a child that has turned out to be a copy of the application. Node gives it no meaning. */
export const COPY_EXIT_CODE = 86

/** The arguments and variables for `process.execPath`. */
export interface ChildCommand {
  readonly args: readonly string[]
  readonly env: NodeJS.ProcessEnv
}

/** The parts of Yarn's Plug'n'Play API that lead to its files. */
interface PnpModule {
  readonly findPnpApi?: (path: string) => { resolveToUnqualified: (request: 'pnpapi', issuer: null) => string } | null
}

interface OtherRuntimes {
  readonly Bun?: { readonly main: string }
  readonly Deno?: { readonly build: { readonly standalone?: boolean } }
}

export const notStarted = (why: string): UnavailableError => new UnavailableError(`The process of the node could not start: ${why}`)

/** Returns the reason for an executable that runs the application whatever its arguments are. */
export function notNode (): string {
  return `${process.execPath} runs your application and not Node, like a single executable or Electron without the fuse RunAsNode. ` +
    'Use createNode'
}

/** @throws UnavailableError if this runtime cannot start a child, or the program of the child is not found */
export function childCommand (): ChildCommand {
  if (process.env[PARENT_VARIABLE] !== undefined || isSingleExecutable()) throw notStarted(notNode())
  const program = programPath()
  const heap = heapStartSettings()
  const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !OWN_VARIABLES.includes(name)))
  return {
    // The application prints the warnings.
    args: ['--no-warnings', ...heap.flags, ...plugAndPlayFlags(program), program],
    env: { ...inherited, ...heap.env, ELECTRON_RUN_AS_NODE: '1', [PARENT_VARIABLE]: String(process.pid) }
  }
}

/** Ends this process if it was meant to be the process of a node. The application that has started it then reports the error. */
export function exitIfCopy (): void {
  if (process.env[PARENT_VARIABLE] === String(process.ppid)) process.exit(COPY_EXIT_CODE)
}

/** Recognises the executables of Node, pkg, Bun and Deno, so that they need not start a copy of themselves to find out. */
function isSingleExecutable (): boolean {
  const { Bun, Deno } = globalThis as OtherRuntimes
  if (Bun !== undefined) return /^(\/\$bunfs|B:[\\/]~BUN)[\\/]/.test(Bun.main)
  if (Deno !== undefined) return Deno.build.standalone === true
  // An import of `node:sea` could fail in bundlers and other runtimes.
  return 'pkg' in process || process.getBuiltinModule('node:sea').isSea()
}

function programPath (): string {
  try {
    return createRequire(import.meta.url).resolve('#member-process')
  } catch {
    throw notStarted('its program was not found. Keep raftmesh out of your bundle, and install it beside it: ' +
      'see docs/reference/platforms.md')
  }
}

/** Returns the flags that let Node read a program in Yarn's archives. They come from Yarn and not from `NODE_OPTIONS`, which has more. */
function plugAndPlayFlags (program: string): string[] {
  const runtime = (Module as PnpModule).findPnpApi?.(program)?.resolveToUnqualified('pnpapi', null)
  if (runtime === undefined) return []
  const loader = join(dirname(runtime), '.pnp.loader.mjs')
  return ['--require', runtime, ...existsSync(loader) ? ['--experimental-loader', pathToFileURL(loader).href] : []]
}
