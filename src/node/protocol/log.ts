import { logFailure, logInfo } from '../../base/log.js'
import type { Failure, NodeLevels } from '../../base/log.js'
import type { ComponentLogger } from '@libp2p/interface'

/** The part of libp2p's Logger that the service uses. */
export interface Log extends NodeLevels {
  (format: string, ...values: unknown[]): void
  error: (format: string, ...values: unknown[]) => void
}

/**
 * Logs under the name of a component. It creates libp2p's logger only to write a line, because that takes 2 KB, and a node may host
 * thousands of namespaces that have nothing to say.
 */
export function rareLog (logger: ComponentLogger, component: string): Log {
  const log = (format: string, ...values: unknown[]): void => { logger.forComponent(component)(format, ...values) }
  log.error = (format: string, ...values: unknown[]): void => { logger.forComponent(component).error(format, ...values) }
  log.failure = (failure: Failure): void => { logFailure(logger.forComponent(component), failure) }
  log.info = (format: string, ...values: unknown[]): void => { logInfo(logger.forComponent(component), format, ...values) }
  return log
}
