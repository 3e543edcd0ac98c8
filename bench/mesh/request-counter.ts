import { CommandFrame } from '../../src/wire/command/pb/command.js'
import { COMMAND_PROTOCOL } from '../../src/wire/protocol-names.js'
import { DEFAULT_MAX_FRAME_BYTES, FrameDecoder } from '../../src/wire/stream/frames.js'
import type { Requests } from './api.js'
import type { Libp2p, Stream } from '@libp2p/interface'

const DHT_PROTOCOL = '/raft/kad/1.0.0'
const DHT_TYPES = ['PUT_VALUE', 'GET_VALUE', 'ADD_PROVIDER', 'GET_PROVIDERS', 'FIND_NODE', 'PING']
/** The first byte of a DHT message that states its type. The type 0 may be left out. */
const TYPE_TAG = 0x08

/**
 * Counts the requests that one node sends, by decoding what it writes to the streams that it opens. So the count needs no support from
 * raftmesh. Raft's messages, pings and identify are no requests.
 */
export class RequestCounter implements Requests {
  readonly raftmesh: Record<string, number> = {}
  readonly dht: Record<string, number> = {}

  /** Call it before the node has its first connection. */
  watch (libp2p: Libp2p): void {
    if (libp2p.getConnections().length > 0) throw new Error('Cannot count the requests of a node that has connections already')
    libp2p.addEventListener('connection:open', ({ detail: connection }) => {
      const newStream = connection.newStream.bind(connection)
      connection.newStream = async (protocols, options) => {
        const stream = await newStream(protocols, options)
        if (stream.protocol === COMMAND_PROTOCOL) onFrames(stream, frame => { this.#countCommands(frame) })
        if (stream.protocol === DHT_PROTOCOL) onFrames(stream, frame => { add(this.dht, DHT_TYPES[frame[0] === TYPE_TAG ? frame[1] : 0]) })
        return stream
      }
    })
  }

  #countCommands (frame: Uint8Array): void {
    for (const request of CommandFrame.decode(frame).requests) {
      // The kind is the only field that holds a message.
      const kind = Object.entries(request).find(([, value]) => typeof value === 'object' && !(value instanceof Uint8Array))
      add(this.raftmesh, kind?.[0] ?? 'unknown')
    }
  }
}

function add (counts: Record<string, number>, kind: string): void { counts[kind] = (counts[kind] ?? 0) + 1 }

/** Both protocols put the length before each message, as a varint. */
function onFrames (stream: Stream, onFrame: (frame: Uint8Array) => void): void {
  const decoder = new FrameDecoder(DEFAULT_MAX_FRAME_BYTES)
  const send = stream.send.bind(stream)
  stream.send = data => {
    for (const frame of decoder.decode(data)) onFrame(frame)
    return send(data)
  }
}
