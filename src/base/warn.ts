import { escapeLine } from './escape-line.js'

/** Maximum number of warnings with one code. Their texts may contain what a program passes, so there could be any number of them. */
const MAX_WARNINGS = 100

const givenByCode = new Map<string, Set<string>>()

/** Emits a warning of the process about something that the program passed, once for each text. */
export function warnOnce (code: string, message: string): void {
  const given = givenByCode.get(code) ?? new Set()
  if (given.has(message) || given.size >= MAX_WARNINGS) return
  givenByCode.set(code, given.add(message))
  emitWarning(escapeLine(message), code)
}

/** Emits a warning of the process. Node prints it, and would end the process if the reader of its standard error has gone. */
export function emitWarning (message: string, code: string | undefined, type = 'RaftMeshWarning'): void {
  if (!process.stderr.listeners('error').includes(ignoreLostReader)) process.stderr.on('error', ignoreLostReader)
  process.emitWarning(message, { type, code })
}

/** Leaves other errors as they would be without this listener. */
function ignoreLostReader (error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE' && process.stderr.listenerCount('error') === 1) throw error
}

/** Warns of a secret that is long enough, but has only white space. `what` names it, such as "The secret of the gateway". */
export function warnIfBlank (secret: string | undefined, what: string): void {
  if (secret?.trim() !== '') return
  warnOnce('RAFTMESH_BLANK_SECRET', `${what} has only white space, so it is easy to guess: create one with "raftmesh keygen"`)
}
