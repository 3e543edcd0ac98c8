import { tcp } from '@libp2p/tcp'
import { raceSignal } from 'race-signal'
import { systemClock } from '../base/async/clock.js'
import { LinkedSignal, untilSettled } from '../base/async/signals.js'
import { dropOldest } from '../base/drop-oldest.js'
import { asError, UnavailableError } from '../errors.js'
import { hasName, nameResolver } from './peers/dns-names.js'
import type { Timer } from '../base/async/clock.js'
import type { ListenOptions } from 'node:net'
import type { TCPSocketOptions } from '@libp2p/tcp'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Time after which the next address is dialled, although the one before has not answered yet. Node.js waits as long. */
const NEXT_ADDRESS_MS = 250
/** Maximum number of names whose last addresses are kept. */
const MAX_NAMES = 1_024

/** Without `exclusive`, the workers of Node's cluster module would share one port, and a dial would reach any of them. */
const LISTEN_OPTIONS: TCPSocketOptions & ListenOptions = { exclusive: true }

type Dial = (address: Multiaddr, signal: AbortSignal) => Promise<Connection>

/**
 * Returns a TCP transport that looks for a peer at all addresses of a name, as in `/dns4/all/tcp/4001/p2p/<peer id>`. The stock transport
 * takes the first address that accepts a connection, and fails if another peer listens there. It also ignores the IP version of `/dns4`,
 * and abandons an address after 250 ms if the name has another one, so it never connects over a longer round trip.
 */
export function tcpByName (): ReturnType<typeof tcp> {
  const lastAddresses = new Map<string, readonly Multiaddr[]>()
  return components => {
    const transport = tcp({ listenOpts: LISTEN_OPTIONS })(components)
    const dial = transport.dial.bind(transport)
    transport.dial = async (address, options) => {
      if (!hasName(address)) return await dial(address, options)
      return await dialName(address, lastAddresses, async (each, signal) => await dial(each, { ...options, signal }), options.signal)
    }
    return transport
  }
}

/** A lookup may wait for seconds behind that of a failing name. So a dial tries the name's last addresses if its lookup is slow. */
async function dialName (
  address: Multiaddr, lastAddresses: Map<string, readonly Multiaddr[]>, dial: Dial, signal: AbortSignal
): Promise<Connection> {
  const name = address.toString()
  const ended = new AbortController()
  let isResolved = false
  const resolving = nameResolver()(address, ended.signal).then(addresses => {
    lastAddresses.delete(name)
    dropOldest(lastAddresses.set(name, addresses), MAX_NAMES)
    return addresses
  }).finally(() => { isResolved = true })
  try {
    await untilSettled(systemClock, NEXT_ADDRESS_MS, resolving)
    signal.throwIfAborted()
    const last = isResolved ? undefined : lastAddresses.get(name)
    const connection = last === undefined ? undefined : await firstConnection(last, dial, signal).catch(() => undefined)
    return connection ?? await firstConnection(await raceSignal(resolving, signal), dial, signal)
  } finally {
    ended.abort()
  }
}

/** Dials one address after the other, and keeps the first connection. A silent address delays the next one only briefly. */
async function firstConnection (addresses: readonly Multiaddr[], dial: Dial, signal: AbortSignal): Promise<Connection> {
  const waiting = [...addresses]
  const errors: Error[] = []
  const found = new AbortController()
  const { promise, resolve, reject } = Promise.withResolvers<Connection>()
  let timer: Timer | undefined

  const attempt = async (address: Multiaddr): Promise<void> => {
    try {
      using ending = new LinkedSignal([signal, found.signal])
      const connection = await dial(address, ending.signal)
      if (found.signal.aborted) await connection.close()
      resolve(connection)
    } catch (error) {
      errors.push(asError(error))
      if (errors.length < addresses.length) next()
      else reject(errors.length === 1 ? error : new UnavailableError(errors.map(({ message }) => message).join('; '), { cause: error }))
    }
  }
  const next = (): void => {
    timer?.cancel()
    const address = found.signal.aborted ? undefined : waiting.shift()
    if (address === undefined) return
    timer = systemClock.setTimer(NEXT_ADDRESS_MS, next)
    void attempt(address)
  }

  next()
  try {
    return await promise
  } finally {
    timer?.cancel()
    found.abort()
  }
}
