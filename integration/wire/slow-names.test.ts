import dns from 'node:dns'
import { once } from 'node:events'
import { connect, isIP } from 'node:net'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { lookUpHost } from '../../src/base/host-lookups.js'
import { createNode } from '../../src/index.js'
import type { LookupOptions } from 'node:dns'

const ROUND_TRIP_MS = 280

interface ConnectRequest { oncomplete?: ((...result: unknown[]) => void) | undefined }
interface TcpHandle { connect: (request: ConnectRequest, ...address: unknown[]) => number }

/** Gives every name both loopback addresses. No query leaves this process. */
function lookup (host: string, options: LookupOptions, callback: (error: null, ...found: unknown[]) => void): void {
  const all = (isIP(host) === 0 ? ['127.0.0.1', '::1'] : [host]).map(address => ({ address, family: isIP(address) }))
  const found = all.filter(({ family }) => (options.family ?? 0) === 0 || options.family === family)
  if (options.all === true) setImmediate(callback, null, found)
  else setImmediate(callback, null, found[0].address, found[0].family)
}

/** Makes each TCP handshake over IPv4 take a round trip. A proxy cannot do that, because the kernel answers for it at once. */
async function delayHandshakes (port: number): Promise<void> {
  const probe = connect(port, '127.0.0.1')
  await once(probe, 'connect')
  const handles = Object.getPrototypeOf(Reflect.get(probe, '_handle')) as TcpHandle
  probe.destroy()
  const stock = handles.connect
  vi.spyOn(handles, 'connect').mockImplementation(function (this: TcpHandle, request, ...address) {
    const complete = request.oncomplete
    request.oncomplete = (...result) => {
      // Node removes the callback when it abandons the attempt.
      setTimeout(() => { if (request.oncomplete !== undefined) complete?.apply(request, result) }, ROUND_TRIP_MS)
    }
    return stock.call(this, request, ...address)
  })
}

afterEach(() => { vi.restoreAllMocks() })

it('a dial uses the last addresses of a name while the lookup of another name hangs', async () => {
  await using server = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using client = await createNode()
  const address = multiaddr(`/dns4/near.test/tcp/${server.addresses()[0].getComponents()[1].value}`)
  const lookups = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
  await (await client.libp2p.dial(address)).close()
  let fail = (_error: Error): void => {}
  lookups.mockImplementationOnce(((_host: string, _options: unknown, done: typeof fail) => { fail = done }) as never)
  const hanging = lookUpHost('silent.test', {})
  try {
    expect((await client.libp2p.dial(address, { force: true })).remotePeer.toString()).toBe(server.peerId.toString())
  } finally {
    fail(new Error('EAI_AGAIN'))
    await expect(hanging).rejects.toThrow('EAI_AGAIN')
  }
  expect(lookups.mock.calls.map(([host]) => host)).toEqual(['near.test', 'silent.test'])
})

describe(`a name with an IPv4 and an IPv6 address, at a round trip of ${ROUND_TRIP_MS} ms`, () => {
  it.each([['dns4', false], ['dns4', true], ['dns', false], ['dns', true]])('is reached by /%s (peer id: %s)', async (protocol, hasPeer) => {
    await using server = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'] })
    await using client = await createNode()
    const port = Number(server.addresses()[0].getComponents()[1].value)
    vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
    await delayHandshakes(port)
    const peer = hasPeer ? `/p2p/${server.peerId.toString()}` : ''
    const connection = await client.libp2p.dial(multiaddr(`/${protocol}/far.test/tcp/${port}${peer}`))
    expect(connection.remotePeer.toString()).toBe(server.peerId.toString())
  })
})
