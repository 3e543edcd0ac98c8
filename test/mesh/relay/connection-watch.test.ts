import { describe, expect, it } from 'vitest'
import { UnsupportedProtocolError } from '@libp2p/interface'
import { defaultLogger } from '@libp2p/logger'
import { TypedEventEmitter } from 'main-event'
import { raceSignal } from 'race-signal'
import { pause as sleep } from '../../../src/base/async/signals.js'
import { ConnectionWatch } from '../../../src/mesh/relay/connection-watch.js'
import { newPeer } from '../support/dial-world.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { RelayComponents } from '../../../src/mesh/relay/relay-context.js'
import type { Connection, Libp2pEvents } from '@libp2p/interface'

const QUIET_MS = 2_000
const peer = await newPeer()

/** A watched peer. It responds to probes and dials unless it is paused. */
function watchedPeer (kind: 'relay' | 'bootstrap' = 'relay') {
  const clock = new ManualClock()
  const events = new TypedEventEmitter<Libp2pEvents>()
  let running = Promise.resolve()
  const connect = () => {
    const connection = {
      remotePeer: peer, direct: true, direction: 'outbound', status: 'open', isSilent: false, probes: 0, maConn: { socket: { bytesRead: 0 } },
      streams: [], timeline: { open: clock.wall() },
      newStream: async () => {
        connection.probes++
        await (connection.isSilent ? new Promise(() => {}) : running)
        throw new UnsupportedProtocolError()
      },
      abort: () => {
        connection.status = 'aborted'
        events.safeDispatchEvent('connection:close', { detail: connection })
      }
    }
    return connection
  }
  const connections = [connect()]
  const connectionManager = {
    getConnections: () => connections.filter(({ status }) => status === 'open'),
    openConnection: async (_: unknown, { signal }: { signal: AbortSignal }) => {
      await raceSignal(running, signal)
      // The handshake takes longer than a probe.
      await sleep(clock, 1, signal)
      const detail = connect()
      connections.push(detail)
      events.safeDispatchEvent('connection:open', { detail })
      return detail
    }
  }
  const components = { events, connectionManager } as unknown as RelayComponents
  const reported: unknown[] = []
  const context = { components, clock, log: defaultLogger().forComponent('test'), signal: new AbortController().signal }
  const silences: boolean[] = []
  const watch: ConnectionWatch = new ConnectionWatch(context, silent => { reported.push(silent) }, () => { silences.push(watch.isSilent(String(peer))) })
  watch.watch(peer, kind)
  const pause = (): (() => void) => {
    const { promise, resolve } = Promise.withResolvers<void>()
    running = promise
    return resolve
  }
  return { clock, events, connections, pause, reported, silences, states: () => connections.map(({ status }) => status) }
}

describe('ConnectionWatch', () => {
  it('replaces a silent connection if the peer responds on a new one, and watches that too', async () => {
    const { clock, connections, states } = watchedPeer()
    connections[0].isSilent = true
    await clock.advance(6_000)
    expect(states()).toEqual(['aborted', 'open'])
    connections[1].isSilent = true
    await clock.advance(6_000)
    expect(states()).toEqual(['aborted', 'aborted', 'open'])
  })

  it('calls a peer silent from its first missed probe until it responds', async () => {
    const { clock, pause, silences } = watchedPeer()
    const resume = pause()
    await clock.advance(4_000)
    expect(silences).toEqual([true])
    resume()
    await clock.advance(2_000)
    expect(silences).toEqual([true, false])
  })

  it('keeps the connection to a peer that pauses, and closes it if the peer stays away', async () => {
    const { clock, pause, states } = watchedPeer()
    const resume = pause()
    await clock.advance(20_000)
    resume()
    await clock.advance(10_000)
    expect(states()).toEqual(['open'])
    pause()
    await clock.advance(30_000)
    expect(states()).toEqual(['aborted'])
  })

  it('reports a peer at its first missed probe', async () => {
    const { clock, pause, reported } = watchedPeer()
    await clock.advance(10_000)
    expect(reported).toEqual([])
    pause()
    await clock.advance(4_000)
    expect(reported).toEqual([peer])
  })

  it('sends no probe while data arrives, and takes data for the response to one', async () => {
    const { clock, connections: [connection], states } = watchedPeer()
    connection.isSilent = true
    const receiveEvery = async (ms: number): Promise<void> => {
      for (let i = 0; i < 5; i++) {
        await clock.advance(ms)
        connection.maConn.socket.bytesRead++
      }
    }
    await receiveEvery(QUIET_MS / 2)
    expect(connection.probes).toBe(0)
    await receiveEvery(1.5 * QUIET_MS)
    expect(connection.probes).toBeGreaterThan(0)
    expect(states()).toEqual(['open'])
  })

  it('does not wait for the quiet time when another connection has failed', async () => {
    const { clock, events, connections, states } = watchedPeer('bootstrap')
    connections[0].isSilent = true
    events.safeDispatchEvent<Partial<Connection>>('connection:close', { detail: { direct: true, status: 'aborted' } })
    await clock.advance(4_000)
    expect(states()).toEqual(['aborted', 'open'])
  })
})
