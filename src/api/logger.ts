/**
 * Receives the log of a node. `console` and the loggers of pino and winston fit. Each call has one string, which includes the stack of an
 * error. If a method throws, the node goes on.
 */
export interface Logger {
  /** Details for finding a fault: retries, links that open and close, and refused requests. */
  debug: (message: string) => void
  /** Changes of leader, and the names of members. */
  info: (message: string) => void
  /** Trouble that the node survives: a peer that cannot be reached, damaged data, or a second group of the same name. */
  warn: (message: string) => void
  /** Failed queue handlers, cron handlers, event listeners and groups. */
  error: (message: string) => void
}
