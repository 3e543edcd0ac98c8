import { escapeLine } from './escape-line.js'
import { hideSecretsInLog } from '../secrets.js'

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

/** Emits a warning of the process, which Node prints. */
export function emitWarning (message: string, code: string | undefined, type = 'RaftMeshWarning'): void {
  guardStandardError()
  process.emitWarning(hideSecretsInLog(message), { type, code })
}

const ignore = (): void => {}

/**
 * Keeps a failed write to standard error from ending the process, as on a full disk or without a reader. Call it before each write,
 * because a console ignores only some of these errors. The guard stays: a pipe reports its error at any later time.
 */
export function guardStandardError (): void {
  if (!process.stderr.listeners('error').includes(ignore)) process.stderr.on('error', ignore)
}
