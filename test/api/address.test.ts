import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { checkAddress, checkAddresses } from '../../src/api/address.js'
import { resolveClientOptions } from '../../src/api/options.js'
import { parseBootstrap } from '../../src/mesh/bootstrap/bootstrap-dialer.js'

const PEER = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'

describe('checkAddress', () => {
  it.each([
    ['node1:4001', '/dns/node1/tcp/4001'],
    ['raft-0.raft.default.svc.:4001', '/dns/raft-0.raft.default.svc./tcp/4001'],
    ['app_node_1:4001', '/dns/app_node_1/tcp/4001'],
    ['10.0.0.7:4001', '/ip4/10.0.0.7/tcp/4001'],
    [' 0.0.0.0:0\r', '/ip4/0.0.0.0/tcp/0'],
    ['[::1]:4001', '/ip6/::1/tcp/4001'],
    ['[fe80::1%eth0]:4001', '/ip6zone/eth0/ip6/fe80::1/tcp/4001'],
    [`node1:4001/p2p/${PEER}`, `/dns/node1/tcp/4001/p2p/${PEER}`],
    ['/dnsaddr/mesh.example', '/dnsaddr/mesh.example'],
    ['/dns4/node1/tcp/4001/ws', '/dns4/node1/tcp/4001/ws'],
    [multiaddr('/ip4/10.0.0.7/tcp/1'), '/ip4/10.0.0.7/tcp/1']
  ])('reads %j', (given, expected) => { expect(checkAddress(given, 'listen').toString()).toBe(expected) })

  it.each([
    ['', 'it is empty'], ['node1', 'does not end with a port'], ['node1:0x10', 'does not end with a port'], ['node1:65536', 'highest port'],
    [':4001', 'no host'], ['::1:4001', 'square brackets'], ['http://node1:4001', 'a URL'], ['a:1,b:2', 'a list'],
    ['10.0.0.256:1', 'neither'], ['10.0.7:1', 'neither'], ['010.0.0.7:1', 'neither'], ['my node:1', 'neither'],
    ['/ip4/10.0.0.7', 'no port'], [`/dns4/node1/p2p/${PEER}`, 'no port'], ['/dns4/$HOST/tcp/1', 'host name'], ['/dns/a:1/tcp/1', 'host name'],
    ['node1:1/p2p/bob', 'not a multiaddr'], [4001, 'not a multiaddr'], [undefined, 'not a multiaddr']
  ])('refuses %j and names the cause', (given, cause) => { expect(() => checkAddress(given, 'listen')).toThrow(cause) })
})

describe('an address with a password', () => {
  const entrances: Record<string, (text: string) => unknown> = {
    'bootstrap': text => parseBootstrap(['node1:4001', text]),
    'bootstrap, split at commas': text => parseBootstrap(text.split(',')),
    'bootstrap as one text': text => parseBootstrap(text as never),
    'listen': text => checkAddresses([text], 'listen'),
    'announce as one text': text => checkAddresses(text, 'announce'),
    'peers': text => resolveClientOptions({ peers: [text] }),
    'peers as one text': text => resolveClientOptions({ peers: text as never })
  }
  const texts = [
    'me:s3cret@node1:4001', 'u:s3cret@a:1', 'redis://:s3cret@db.example:6379', `/dns4/me:s3cret@node1/tcp/4001/p2p/${PEER}`,
    '/ip4/me:s3cret@10.0.0.7/tcp/1', 'me:s3cret@/x@node1:4001', 'me:s3cret,x@node1:4001', 'db.example:6379,password=s3cret',
    'https://db.example:443/?token=x@s3cret'
  ]

  it.each(Object.keys(entrances))('is refused as %s, and the error does not show it', entrance => {
    for (const text of texts) {
      expect(() => entrances[entrance](text), text).toThrow()
      expect(() => entrances[entrance](text), text).not.toThrow('s3cret')
    }
  })

  it('is named by its host', () => {
    expect(() => checkAddress('me:s3cret@node1:4001', 'listen')).toThrow(/"…@node1:4001" .* a password/)
    expect(() => checkAddress(multiaddr('/dns4/me:s3cret@node1/tcp/1'), 'listen')).toThrow('"…@node1/tcp/1"')
  })
})

describe('lists of addresses', () => {
  it('have no bootstrap address for a trailing comma or an empty variable', () => {
    const parse = (text: string): string[] => parseBootstrap(text.split(',')).map(String)
    expect(parse('127.0.0.1:4001, node2:4001,')).toEqual(['/ip4/127.0.0.1/tcp/4001', '/dns/node2/tcp/4001'])
    expect(parse('')).toEqual([])
  })

  it('name the peers of a client as text', () => {
    expect(resolveClientOptions({ peers: [`node1:4001/p2p/${PEER}`, PEER] }).peers.map(String)).toEqual([`/dns/node1/tcp/4001/p2p/${PEER}`, PEER])
    expect(() => resolveClientOptions({ peers: ['node1:4001'] })).toThrow('node1:4001 in peers names no peer id')
  })
})
