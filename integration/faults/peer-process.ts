/** One end of a TCP connection, for tests of the network. It can also open a network of its own, for a test that kills the owner. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { serve } from '../../test/support/rpc.js'
import { NamespaceNetwork } from './namespace-network.js'
import { startChild } from './spawn.js'
import type { Socket } from 'node:net'

export interface PeerMethods {
  listen: (args: { host: string, port: number }) => Promise<void>
  /** Resolves with 'connected', or with the error code. */
  dial: (args: { host: string, port: number }) => Promise<string>
  /** Sends on the newest connection, dialled or accepted. The methods below use the same one. */
  say: (args: { text: string }) => Promise<void>
  heard: (args: null) => Promise<string>
  /** Error code of the closed connection, or '' if it ended normally. */
  ended: (args: null) => Promise<string | undefined>
  hangUp: (args: null) => Promise<void>
  /** Opens a network with a paused process on it. */
  ownNetwork: (args: { directory: string }) => Promise<void>
}

let socket: Socket | undefined
let heard = ''
let ended: string | undefined

function use (newest: Socket): void {
  socket?.destroy()
  socket = newest.setNoDelay(true)
  heard = ''
  ended = undefined
  let code = ''
  newest.on('data', bytes => { if (newest === socket) heard += bytes.toString() })
  newest.on('error', (error: NodeJS.ErrnoException) => { code = error.code ?? error.name })
  newest.on('close', () => { if (newest === socket) ended = code })
}

const methods: PeerMethods = {
  listen: async ({ host, port }) => { await once(createServer(use).listen(port, host), 'listening') },
  dial: async ({ host, port }) => {
    const dialled = connect({ host, port })
    use(dialled)
    return await once(dialled, 'connect').then(() => 'connected', (error: NodeJS.ErrnoException) => error.code ?? error.name)
  },
  say: async ({ text }) => { socket?.write(text) },
  heard: async () => heard,
  ended: async () => ended,
  hangUp: async () => { socket?.destroy() },
  ownNetwork: async ({ directory }) => {
    const network = await NamespaceNetwork.open(directory)
    const { execPath } = await network.client('stopped')
    const child = startChild<PeerMethods>({ name: 'stopped', script: 'peer-process', execPath })
    await child.call('heard', null)
    child.signal('SIGSTOP')
  }
}

serve({ ...methods })
