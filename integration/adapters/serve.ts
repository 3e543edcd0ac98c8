import { once } from 'node:events'
import { createServer } from 'node:http'
import { onTestFinished } from 'vitest'
import type { RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'

/** Serves an application on loopback until the test ends. Returns its URL. */
export async function serve (application: RequestListener): Promise<string> {
  const server = createServer(application).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => { server.close().closeAllConnections() })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
