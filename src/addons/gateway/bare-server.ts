import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { checkOptions } from '../../base/arguments.js'
import { systemClock } from '../../base/async/clock.js'
import { withSummary } from '../../base/print-as.js'
import { InvalidArgumentError, isError, messageOf } from '../../errors.js'
import { CertificateFiles, checkPair, warnOfDates } from './certificates.js'
import type { HttpServer, HttpServerOptions } from '../../api/api.js'
import type { Server } from 'node:http'
import type { ServerOptions } from 'node:https'
import type { AddressInfo, ListenOptions } from 'node:net'

/** A server of Node that has no handler yet, and does not listen yet. */
export interface BareServer {
  readonly server: Server
  /**
   * @param what - what is served, for the error
   * @param onClose - called before the server closes, and if it cannot listen
   * @throws InvalidArgumentError if the address cannot be used
   */
  readonly listen: (what: string, where: ListenOptions, onClose?: () => void) => Promise<HttpServer>
}

/**
 * Creates a server, with TLS if there is a certificate. While it listens, it follows the renewals of `tlsFiles`.
 *
 * @throws InvalidArgumentError if the certificate cannot be used
 */
export async function createBareServer ({ tls: content, tlsFiles }: HttpServerOptions, settings: ServerOptions): Promise<BareServer> {
  const files = tlsFiles === undefined ? undefined : await CertificateFiles.open(tlsFiles)
  const tls = content === undefined ? files?.first : checkPair(content)
  checkOptions(content, ['cert', 'key'], 'the option tls')
  if (tls !== undefined) warnOfDates(tls, systemClock.wall())
  const secure = tls === undefined ? undefined : createTlsServer({ ...settings, ...tls })
  const server = secure ?? createServer(settings)

  const listen: BareServer['listen'] = async (what, where, onClose) => {
    try {
      await new Promise<void>((resolve, reject) => {
        server.once('error', reject)
        // Workers of Node's cluster module must not share the port, because health checks and metrics are about one node.
        server.listen({ ...where, exclusive: true }, resolve)
      })
    } catch (cause) {
      onClose?.()
      // Its frames are Node's own, and would bury the message.
      if (isError(cause)) cause.stack = `${cause.name}: ${cause.message}`
      throw new InvalidArgumentError(`Cannot serve ${what} on ${where.host}, port ${where.port}: ${messageOf(cause)}`, { cause })
    }
    const renewals = files?.follow(systemClock, pair => { secure?.setSecureContext(pair) })
    const close = async (): Promise<void> => {
      onClose?.()
      const closed = new Promise(resolve => { server.close(resolve) })
      server.closeAllConnections()
      await Promise.all([closed, renewals?.stop()])
    }
    const { address, family, port } = server.address() as AddressInfo
    const url = `${tls === undefined ? 'http' : 'https'}://${family === 'IPv6' ? `[${address}]` : address}:${port}`
    return withSummary('HttpServer', ['url'], { url, close, [Symbol.asyncDispose]: close })
  }
  return { server, listen }
}
