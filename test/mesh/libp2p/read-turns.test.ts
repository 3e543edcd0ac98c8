import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { countRead, ROUND_READ_BYTES } from '../../../src/mesh/libp2p/read-turns.js'
import type { AddressInfo } from 'node:net'

const CHUNK = 64 << 10

it('many busy sockets together read a limited number of bytes in a round, and lose none', async () => {
  const [sockets, bytes] = [16, 2 << 20]
  await using server = createServer(socket => { socket.end(new Uint8Array(bytes)) }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const rounds = [0]
  let open = sockets
  for (let i = 0; i < sockets; i++) {
    const reader = { socket: connect((server.address() as AddressInfo).port, '127.0.0.1'), readStatus: 'readable' }
    reader.socket.on('close', () => { open-- }).on('data', ({ length }) => {
      rounds[rounds.length - 1] += length
      countRead(reader, length)
    })
  }
  while (open > 0) rounds.push(await setImmediate(0))
  expect(rounds.reduce((sum, read) => sum + read)).toBe(sockets * bytes)
  // The first round does not know how many sockets will follow.
  expect(Math.max(...rounds)).toBeLessThanOrEqual(4 * ROUND_READ_BYTES + 2 * sockets * CHUNK)
  expect(rounds.filter(read => read > 0).length).toBeGreaterThanOrEqual(8)
})

it('a lone socket is paused only beyond the limit, and stays paused if libp2p wants that', async () => {
  await setImmediate()
  const calls: string[] = []
  const reader = { socket: { pause: () => calls.push('pause'), resume: () => calls.push('resume') }, readStatus: 'readable' }
  countRead(reader, CHUNK)
  await setImmediate()
  calls.length = 0
  for (let read = 0; read < ROUND_READ_BYTES; read += CHUNK) countRead(reader, CHUNK)
  expect(calls).toEqual([])
  countRead(reader, CHUNK)
  reader.readStatus = 'paused'
  await setImmediate()
  expect(calls).toEqual(['pause'])
})
