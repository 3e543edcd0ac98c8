import { Socket } from 'node:net'
import { Uint8ArrayList } from 'uint8arraylist'
import { describe, expect, it, vi } from 'vitest'
import { corkSocket, reuseDecoderError } from '../../../src/mesh/libp2p/tuning.js'
import { manageWindows, WindowBudget } from '../../../src/mesh/libp2p/yamux-windows.js'

describe('tuning does not change', () => {
  const strangers = [
    undefined, null, 5, 'text', {}, { socket: {}, sendData: () => 1 }, { socket: null, sendData: () => 1 }, { decoder: {} },
    { decoder: { lengthDecoder: () => 0, maxDataLength: 5 } }, { _newStream: 5 }
  ]

  it('an unknown object', () => {
    for (const stranger of strangers) {
      const before = stranger !== null && typeof stranger === 'object' ? { ...stranger } : stranger
      expect([corkSocket(stranger), reuseDecoderError(stranger), manageWindows(stranger, new WindowBudget())]).toEqual([false, false, false])
      expect(stranger).toEqual(before)
    }
  })

  it('an unknown stream of a known muxer', () => {
    const stream = { sendWindowUpdate: () => 'stock' }
    const muxer = { _newStream: () => stream, ping: async () => 0, decoder: {} }
    expect(manageWindows(muxer, new WindowBudget())).toBe(true)
    expect(muxer._newStream()).toBe(stream)
    expect(stream.sendWindowUpdate()).toBe('stock')
  })
})

describe('tuning', () => {
  it('sends all data of one callback together', async () => {
    const socket = new Socket()
    const sent: unknown[] = []
    vi.spyOn(socket, 'write').mockImplementation(data => sent.push([data[0], socket.writableCorked]) < 3)
    const connection = { socket, sendData: vi.fn() }
    const send = (...parts: number[]): unknown => connection.sendData(new Uint8ArrayList(...parts.map(byte => Uint8Array.of(byte))))
    expect(corkSocket(connection)).toBe(true)
    // Node's default of 16 KiB would split the data.
    expect(socket.writableHighWaterMark).toBe(1024 * 1024)
    expect(send(1)).toEqual({ sentBytes: 1, canSendMore: true })
    send(2)
    // The socket is corked once for both, so that one uncork is enough.
    expect(sent).toEqual([[1, 1], [2, 1]])
    await new Promise<void>(resolve => { process.nextTick(resolve) })
    expect(socket.writableCorked).toBe(0)
    expect(send(3, 4)).toEqual({ sentBytes: 2, canSendMore: false })
    expect(sent.slice(2)).toEqual([[3, 1], [4, 1]])
    socket.destroy()
  })

  it('frees large data when the socket has written it', () => {
    const socket = new Socket()
    const write = vi.spyOn(socket, 'write').mockReturnValue(true)
    const connection = { socket, sendData: vi.fn() }
    corkSocket(connection)
    const data = new Uint8Array(20_000)
    connection.sendData(new Uint8ArrayList(data))
    expect(data.length).toBe(20_000)
    const onWritten = write.mock.calls[0][1] as unknown as () => void
    onWritten()
    expect(data.length).toBe(0)
    socket.destroy()
  })

  it('reads lengths without creating an error for each incomplete one', () => {
    const decode = Object.assign((data: Uint8Array): number => (data[0] << 8) + data[1], { bytes: 2 })
    const stream = { decoder: { lengthDecoder: decode as (data: Uint8Array) => number, maxDataLength: 65_535 } }
    expect(reuseDecoderError(stream)).toBe(true)
    expect(stream.decoder.lengthDecoder(new Uint8Array([1, 2]))).toBe(258)
    const errors = [new Uint8Array(0), new Uint8Array(1)].map(bytes => {
      try {
        return stream.decoder.lengthDecoder(bytes)
      } catch (err) {
        return err
      }
    })
    expect(errors[0]).toBeInstanceOf(RangeError)
    expect(errors[1]).toBe(errors[0])
  })

  it('sends a window update when half of the window is used, or if it carries a flag', () => {
    let updates = 0
    const stream = {
      state: 3, status: 'open', readStatus: 'readable', recvWindow: 1_000, recvWindowCapacity: 1_000, maxStreamWindowSize: 1_000,
      maxReadBufferLength: 4_000, sendWindowUpdate: () => { updates++ }, getSendFlags: () => 0
    }
    const muxer = { _newStream: () => stream, ping: async () => 0, decoder: {} }
    manageWindows(muxer, new WindowBudget())
    const tuned = muxer._newStream()
    for (const [state, capacity, expected] of [[3, 900, 0], [3, 501, 0], [3, 500, 1], [3, 0, 2], [0, 1_000, 3], [2, 1_000, 4], [5, 1_000, 4]]) {
      tuned.state = state
      tuned.recvWindowCapacity = capacity
      tuned.sendWindowUpdate()
      expect(updates).toBe(expected)
    }
  })
})
