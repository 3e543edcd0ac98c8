import { inspect } from 'node:util'
import { describe } from '../../base/arguments.js'
import { systemClock } from '../../base/async/clock.js'
import { isPromise } from '../../base/realms.js'
import { InvalidArgumentError, isError } from '../../errors.js'
import { escapeEntry, escapeLine } from '../../base/escape-line.js'
import { resolveName } from '../../api/node-name.js'
import { LogLimit } from '../../wire/stream/log-limit.js'
import { ProcessWarnings } from './process-warnings.js'
import { emitWarning, guardStandardError } from '../../base/warn.js'
import { hideSecretsInLog } from '../../secrets.js'
import type { WarningKind } from './process-warnings.js'
import type { Logger } from '../../api/logger.js'
import type { Failure, Log, WriteLine } from '../../base/log.js'
import type { ComponentLogger, Logger as Libp2pLogger } from '@libp2p/interface'

const LEVELS = ['debug', 'info', 'warn', 'error'] as const
/** Kinds of failures that hit every item of a queue alike. */
const LIMITED: ReadonlyArray<Failure['kind']> = ['room', 'ack', 'blocked', 'repetition', 'stuck', 'lock']
/** Kinds of trouble that may concern thousands of namespaces at once. */
const CROWDED: readonly WarningKind[] = ['split', 'dht', 'migration']
/** Maximum number of causes that are printed with an error. */
const MAX_CAUSES = 4
/** A peer id that is not part of an address or of a member id. */
const PEER_ID = /(?<![\w/])(?:12D3KooW|16Uiu2HA|Qm)\w{44,45}(?!\w|\.\w)/g

export interface LogOptions { readonly name?: string | undefined, readonly logger?: Logger | undefined }

/** Writes raftmesh's lines to libp2p's logger, for the variable DEBUG, and to the logger of the program. */
export class NodeLogger implements ComponentLogger {
  /** Name of this node. */
  readonly name: string
  /** Returns the text that stands for a peer id in a line. */
  describePeer = (peer: string): string => peer
  readonly #logger: Logger
  readonly #itemLimit = new LogLimit(systemClock)
  #hasLoggerFailed = false

  /** @throws InvalidArgumentError for a wrong option */
  constructor (private readonly base: ComponentLogger, { name, logger }: LogOptions) {
    this.name = resolveName(name)
    this.#logger = logger === undefined ? new ProcessWarnings() : checkLogger(logger)
  }

  forComponent (component: string): Libp2pLogger & Log {
    const base = this.base.forComponent(component)
    if (!/^raft(:|$)/.test(component)) return base
    const namespace = /:(\/.*)/.exec(component)?.[1]
    const at = (level: keyof Logger, debug: WriteLine): WriteLine => (format, ...values) => {
      writeDebug(debug, format, values)
      if (!(this.#logger instanceof ProcessWarnings)) this.#write(level, this.#line(namespace, formatLine(format, values)))
    }
    return Object.assign(at('debug', base), {
      enabled: base.enabled || !(this.#logger instanceof ProcessWarnings),
      trace: base.trace,
      newScope: (scope: string) => this.forComponent(`${component}:${scope}`),
      info: at('info', base),
      // The node goes on after these. The level `error` is for failures.
      error: at('warn', base.error),
      failure: (failure: Failure) => {
        writeDebug(base.error, '%s: %s', [failure.message, errorText(failure.error)])
        this.#fail(namespace, failure)
      }
    })
  }

  /** Reports trouble that an operator must know of, also if no logging is turned on. */
  readonly warn = (message: string, kind: WarningKind = 'damage'): void => {
    writeDebug(this.base.forComponent('raft').error, '%s', [message])
    if (!(this.#logger instanceof ProcessWarnings)) this.#write('warn', this.#line(undefined, message))
    else if (CROWDED.includes(kind)) this.#logger.emitLimited(kind, message, note => escapeEntry(message + note))
    else this.#logger.emit(kind, escapeEntry(message))
  }

  /** Writes a line that the logger of another process has made. */
  pass (level: keyof Logger, line: string): void { this.#write(level, line) }

  #fail (namespace: string | undefined, { kind, source, message, error }: Failure): void {
    const text = (note: string): string => this.#line(namespace, `${escapeLine(message)}${note}: ${errorText(error)}`)
    if (this.#logger instanceof ProcessWarnings) this.#logger.emitLimited(kind, `${namespace} ${source}`, text)
    else if (!LIMITED.includes(kind)) this.#write(kind === 'clock' ? 'warn' : 'error', text(''))
    else if (this.#itemLimit.pass(`${kind} ${namespace} ${source}`) !== undefined) this.#write('warn', text(''))
  }

  #line (namespace: string | undefined, text: string): string {
    const where = namespace === undefined || text.startsWith(namespace) ? '' : `${namespace}: `
    return escapeEntry(`raftmesh ${this.name}: ${where}${text.replace(PEER_ID, this.describePeer)}`)
  }

  #write (level: keyof Logger, line: string): void {
    // The logger may be a console.
    if (level === 'warn' || level === 'error') guardStandardError()
    try {
      // One string, because pino wants an object before the message, and console prints it better after the message.
      const result: unknown = this.#logger[level](hideSecretsInLog(line))
      if (isPromise(result)) result.then(undefined, (error: unknown) => { this.#onLoggerFailed(error) })
    } catch (error) {
      this.#onLoggerFailed(error)
    }
  }

  #onLoggerFailed (error: unknown): void {
    if (this.#hasLoggerFailed) return
    this.#hasLoggerFailed = true
    const message = `The logger of node ${this.name} failed, so lines of the log are lost: ${escapeEntry(errorText(error))}`
    emitWarning(message, 'RAFTMESH_LOGGER_FAILED')
  }
}

/** Returns libp2p's components with a logger that also writes to the logger of the program. */
export function withLogger<T extends { logger: ComponentLogger }> (components: T, logger: NodeLogger): T & { logger: NodeLogger } {
  return Object.create(components, { logger: { value: logger } }) as T & { logger: NodeLogger }
}

function checkLogger (logger: Logger): Logger {
  const missing = LEVELS.filter(level => typeof (logger as Partial<Logger> | null)?.[level] !== 'function')
  if (missing.length === 0) return logger
  throw new InvalidArgumentError(`logger must have the methods ${LEVELS.join(', ')}, like console or a logger of pino, ` +
    `but ${describe(logger)} lacks ${missing.join(', ')}`)
}

/** Writes to libp2p's logger, which prints its values unchanged. So a line with control characters or secrets is formatted here. */
function writeDebug (debug: WriteLine & { readonly enabled?: boolean }, format: string, values: readonly unknown[]): void {
  const line = debug.enabled === true ? formatLine(format, values) : ''
  if (line === '' || escapeLine(hideSecretsInLog(line)) === line) debug(format, ...values)
  else debug('%s', escapeEntry(hideSecretsInLog(line)))
}

/** Fills in a format of libp2p's logger. */
function formatLine (format: string, values: readonly unknown[]): string {
  let next = 0
  return format.replace(/%([a-zA-Z%])/g, (found, letter: string) => {
    if (letter === '%') return '%'
    if (next >= values.length) return found
    const value = values[next++]
    return 'eoO'.includes(letter) ? errorText(value) : String(value)
  })
}

/** Returns the stack of an error and of its causes. Its other properties are left out, because they may hold secrets. */
function errorText (error: unknown, causes = MAX_CAUSES): string {
  if (!isError(error)) return typeof error === 'string' ? error : inspect(error, { depth: 1, breakLength: Infinity })
  const { name, message, stack = '', cause } = error
  const own = stack !== '' && stack.includes(message) ? stack : `${name}: ${message}\n${stack}`.trimEnd()
  return cause === undefined || causes === 0 ? own : `${own}\nCaused by: ${errorText(cause, causes - 1)}`
}
