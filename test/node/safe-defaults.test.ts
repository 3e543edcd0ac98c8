import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { createNode } from '../../src/index.js'
import { InvalidArgumentError } from '../../src/errors.js'
import { furtherReach } from '../../src/mesh/local-only.js'
import { isLoopback } from '../../src/mesh/peers/addresses.js'

describe('a node that is not told where to listen', () => {
  it('refuses a bootstrap address on another machine, and names the option', async () => {
    const starting = createNode({ dataDir: '/nowhere', bootstrap: ['/ip4/127.0.0.1/tcp/4001', '/dns4/node1/tcp/4001'] })
    await expect(starting).rejects.toThrow(InvalidArgumentError)
    await expect(starting).rejects.toThrow(/\/dns4\/node1\/tcp\/4001 is on another machine.*set the option listen/)
  })

  it('refuses mdns, and names the option', async () => {
    await expect(createNode({ dataDir: '/nowhere', mdns: true })).rejects.toThrow(/^mdns .*set the option listen.*0\.0\.0\.0/)
  })

  it.each([
    ['/ip4/127.0.0.1/tcp/1', true], ['/ip6/::1/tcp/1', true], ['/dns4/localhost/tcp/1', true], ['/dns/a.localhost/tcp/1', true],
    ['/ip4/0.0.0.0/tcp/1', false], ['/ip4/10.0.0.1/tcp/1', false], ['/ip6/::/tcp/1', false], ['/dns4/node1/tcp/1', false]
  ])('takes %s for an address of this machine only: %s', (address, expected) => {
    expect(isLoopback(multiaddr(address))).toBe(expected)
  })
})

describe('the reach of a node', () => {
  const [local, other] = [multiaddr('/ip4/127.0.0.1/tcp/1'), multiaddr('/ip4/10.0.0.1/tcp/1')]

  it.each([
    [{ listen: [local, other] }, 'listens on /ip4/10.0.0.1'], [{ announce: [other] }, 'announces'], [{ bootstrap: [other] }, 'connects to'],
    [{ listen: [local.encapsulate('/p2p-circuit')] }, 'p2p-circuit'], [{ listen: [local], mdns: true }, 'mDNS']
  ])('goes beyond its machine: case %#', (reach, text) => { expect(furtherReach(reach)).toContain(text) })

  it('stays on its machine with loopback addresses', () => {
    expect(furtherReach({ listen: [local], announce: [local], bootstrap: [local], mdns: false })).toBeUndefined()
  })
})
