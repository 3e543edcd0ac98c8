import { isUtf8 } from 'node:buffer'
import { InvalidArgumentError, isError, messageOf, RaftMeshError, TooLargeError } from '../errors.js'
import { escapeLine } from '../base/escape-line.js'
import { UsageError } from './usage-error.js'
import { hideSecretsInLog } from '../secrets.js'

/** Where a command prints: results to `out`, progress and errors to `err`. Each call prints one line, and escapes line breaks in it. */
export interface Output {
  readonly out: (line: string) => void
  /** Hides what may be a secret, unless the line is a part of the result or comes from {@link toLogJson}. */
  readonly err: (line: string, options?: { isResult: boolean }) => void
  /**
   * Prints stored data: escaped on a terminal, and unchanged into a pipe or a file. There, `end` follows it, which is a line end unless
   * given. Default: `out`.
   */
  readonly data?: (bytes: Uint8Array, end?: string) => void
  /** Waits until the reader has taken all data so far. Resolves with false if it never will, as after a closed pipe or on a full disk. */
  readonly flush?: () => Promise<boolean>
}

export function printLines (output: Output, lines: readonly string[]): void { for (const line of lines) output.out(line) }

/** Prints stored data that a program may read: see {@link Output.data}. */
export function printData (output: Output, bytes: Uint8Array, end?: string): void {
  if (output.data === undefined) output.out(Buffer.from(bytes).toString())
  else output.data(bytes, end)
}

/** Prints stored data as fast as the reader takes it. Stops and returns false if the output takes no more. */
export async function printPieces (output: Output, pieces: AsyncIterable<Uint8Array>, end?: string): Promise<boolean> {
  for await (const piece of pieces) {
    printData(output, piece, end)
    if (await output.flush?.() === false) return false
  }
  return true
}

/** Formats rows as lines with aligned columns. The first row is the heading. */
export function table (cells: ReadonlyArray<readonly string[]>): string[] {
  // Escaped here already, because that changes the widths.
  const rows = cells.map(row => row.map(escapeLine))
  const widths = rows[0]?.map((_, column) => Math.max(...rows.map(row => row[column]?.length ?? 0))) ?? []
  return rows.map(row => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('   ').trimEnd())
}

export function toJson (value: unknown): string {
  return JSON.stringify(value)
}

/** The fields of a log that hold a namespace or an address. Programs read them, and a hash in them looks like a secret. */
const EXACT_FIELDS = ['namespace', 'pool', 'subject', 'address', 'addresses', 'url']

/**
 * Returns a line of a log as JSON. Its texts show no secrets, except in the fields for namespaces and addresses.
 * `exact` names further such fields.
 */
export function toLogJson (fields: object, exact: readonly string[] = []): string {
  const isExact = (name: string): boolean => EXACT_FIELDS.includes(name) || exact.includes(name)
  const lists = new Set<unknown>()
  return JSON.stringify(fields, function (this: unknown, name, value: unknown) {
    if (isExact(name) && Array.isArray(value)) lists.add(value)
    return typeof value !== 'string' || isExact(name) || lists.has(this) ? value : hideSecretsInLog(value)
  })
}

/** Prints the progress of a command to standard error: `text`, or with `json` the `fields`. `exact`: see {@link toLogJson}. */
export function printProgress (output: Output, json: boolean, fields: object, text: string, exact?: readonly string[]): void {
  if (json) output.err(toLogJson(fields, exact), { isResult: true })
  else output.err(text)
}

/** Returns bytes as a JSON field: `name` with text if they are UTF-8, otherwise `<name>Base64`. */
export function textField (name: string, bytes: Uint8Array): Record<string, string> {
  return isUtf8(bytes) ? { [name]: Buffer.from(bytes).toString() } : { [`${name}Base64`]: Buffer.from(bytes).toString('base64') }
}

/** Returns a key for people. If it is not UTF-8, it is marked, so that nobody takes the text for its name. */
export function keyLine (key: Uint8Array): string {
  return isUtf8(key) ? escapeLine(key) : `(base64 ${Buffer.from(key).toString('base64')})`
}

/** Returns a key for a list in JSON: a string if it is UTF-8, otherwise an object with `keyBase64`. */
export const keyEntry = (key: Uint8Array): string | object => isUtf8(key) ? Buffer.from(key).toString() : textField('key', key)

export const WRONG_USE = 2

/**
 * Returns the exit code for an error: 2 for invalid arguments, even if the group noticed them, and 1 for others, including values that are
 * too large.
 */
export function exitCode (error: unknown): number {
  return error instanceof UsageError || (error instanceof InvalidArgumentError && !(error instanceof TooLargeError)) ? WRONG_USE : 1
}

/** Returns the lines to print for an error. */
export function errorLines (error: unknown, json: boolean): string[] {
  if (json) {
    const { name } = isError(error) ? error : { name: 'Error' }
    return [toJson({ error: { name, message: errorText(error), ...(error instanceof RaftMeshError ? { outcome: error.outcome } : {}) } })]
  }
  const lines = [`raftmesh: ${errorText(error)}`]
  if (error instanceof UsageError) lines.push(`Try: raftmesh help${error.command === undefined ? '' : ` ${error.command}`}`)
  return lines
}

/** Formats an error on one line: its message, and that of its cause if it adds something. */
export function errorText (error: unknown): string {
  if (!isError(error)) return hideSecretsInLog(messageOf(error))
  const { cause } = error
  const more = isError(cause) && !error.message.includes(cause.message) ? ` (${cause.message})` : ''
  // The message of a JSON error quotes the text, which may have several lines.
  return hideSecretsInLog(error.message + more).replaceAll('\n', ' ')
}

/** Returns a warning about the input of a command, as a line for standard error. */
export function warningLine (message: string, json: boolean): string {
  const shown = hideSecretsInLog(message)
  return json ? toJson({ level: 'warn', message: shown }) : `raftmesh: warning: ${shown}`
}
