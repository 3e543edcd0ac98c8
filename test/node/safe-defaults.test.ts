import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { createNode } from '../../src/index.js'
import { InvalidArgumentError } from '../../src/errors.js'
import { resolveJoinOptions } from '../../src/api/options.js'
import { OpenWarning } from '../../src/node/service/open-warning.js'
import { isLoopback } from '../../src/net/peers/addresses.js'
import { generateEncryptionKey } from '../../src/crypto/index.js'

const everywhere = [multiaddr('/ip4/127.0.0.1/tcp/4001'), multiaddr('/ip4/0.0.0.0/tcp/4001')]

describe('a node that is not told where to listen', () => {
  it('refuses a bootstrap address on another machine, and names the option', async () => {
    const starting = createNode({ dataDir: '/nowhere', bootstrap: ['/ip4/127.0.0.1/tcp/4001', '/dns4/node1/tcp/4001'] })
    await expect(starting).rejects.toThrow(InvalidArgumentError)
    await expect(starting).rejects.toThrow(/\/dns4\/node1\/tcp\/4001 is on another machine.*set the option listen/)
  })

  it.each([
    ['/ip4/127.0.0.1/tcp/1', true], ['/ip6/::1/tcp/1', true], ['/dns4/localhost/tcp/1', true], ['/dns/a.localhost/tcp/1', true],
    ['/ip4/0.0.0.0/tcp/1', false], ['/ip4/10.0.0.1/tcp/1', false], ['/ip6/::/tcp/1', false], ['/dns4/node1/tcp/1', false]
  ])('takes %s for an address of this machine only: %s', (address, expected) => {
    expect(isLoopback(multiaddr(address))).toBe(expected)
  })
})

describe('the warning about open namespaces', () => {
  const open = resolveJoinOptions()

  it('comes once, for the first namespace that others can reach', () => {
    const warnings: string[] = []
    const warning = new OpenWarning(message => { warnings.push(message) })
    warning.check('/raft/here', open, everywhere.slice(0, 1))
    expect(warnings).toEqual([])
    for (const namespace of ['/raft/a', '/raft/b']) warning.check(namespace, open, everywhere)
    expect(warnings).toEqual([expect.stringMatching(/\/ip4\/0\.0\.0\.0\/tcp\/4001.*\/raft\/a.*encryptionKey.*"allow-list".*mode "founders"/)])
  })

  it('does not come with a key, an allow-list or a function that admits members', () => {
    const warning = new OpenWarning(message => { throw new Error(message) })
    const closed = [
      { encryptionKey: generateEncryptionKey() }, { admission: () => true },
      { admission: 'allow-list', bootstrap: { mode: 'founders', founders: ['12D3KooWGC6SmnNVLgYMbNVBuBdtKAxVrQFZPGSPKBXZ5EXnTZUe'] } }
    ] as const
    for (const options of closed) warning.check('/raft/a', resolveJoinOptions(options as Parameters<typeof resolveJoinOptions>[0]), everywhere)
  })
})
