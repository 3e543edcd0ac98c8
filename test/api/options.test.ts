import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { InvalidArgumentError, InvalidNamespaceError } from '../../src/errors.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { checkPeer, resolveClientOptions, resolveInit, resolveJoinOptions } from '../../src/api/options.js'
import { presets } from '../../src/api/presets.js'
import { checkNamespace } from '../../src/api/validate.js'
import type { JoinOptions } from '../../src/api/api.js'

const peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))

describe('checkNamespace', () => {
  it.each(['/raft/cron', '/raft/a/b/c', '/raft/A.b_c-9', `/raft/${'x'.repeat(249)}`])('accepts %s', namespace => {
    expect(() => { checkNamespace(namespace) }).not.toThrow()
  })

  it.each([
    '', '/', '/raft', '/raft/', '/raft//a', '/raft/a/', '/raft/a b', '/Raft/a', 'raft/a', '/raft/ä', '/raft/a\n', '/other/a', `/raft/${'x'.repeat(250)}`, 7,
    null, undefined, {}
  ])('refuses %j', namespace => {
    expect(() => { checkNamespace(namespace) }).toThrow(InvalidNamespaceError)
  })

  it('keeps its error message short', () => {
    expect(() => { checkNamespace(`/raft/${'x'.repeat(1 << 20)}`) }).toThrow(expect.objectContaining({ message: expect.stringMatching(/^.{1,250}$/) as string }))
  })
})

describe('resolveJoinOptions', () => {
  it('creates a key ring from a key, and accepts a key ring', () => {
    const key = new Uint8Array(32).fill(1)
    const ring = new KeyRing(key)
    expect(resolveJoinOptions({ encryptionKey: key })).toMatchObject({ encryptAtRest: true, keys: { ids: ring.ids } })
    expect(resolveJoinOptions({ encryptionKey: ring, encryptAtRest: false })).toMatchObject({ encryptAtRest: false, keys: ring })
    expect(resolveClientOptions({ encryptionKey: { keys: [key, generateEncryptionKey()] } }).keys?.keys).toHaveLength(2)
  })

  it.each<[string, unknown, string]>([
    ['a short key', new Uint8Array(8), 'EncryptionKeyError'], ['no keys', { keys: [] }, 'EncryptionKeyError'], ['invalid keys', { keys: [1] }, 'InvalidArgumentError'],
    ['keys that are no list', { keys: 'x' }, 'InvalidArgumentError'], ['an unknown option', { keys: [], colour: 'green' }, 'InvalidArgumentError']
  ])('refuses %s as encryptionKey', (_what, encryptionKey, name) => {
    expect(() => resolveJoinOptions({ encryptionKey: encryptionKey as never })).toThrow(expect.objectContaining({ name }) as Error)
  })

  it('refuses encryptAtRest without a key', () => {
    expect(() => resolveJoinOptions({ encryptAtRest: true })).toThrow(InvalidArgumentError)
  })

  it('has a default for every option', () => {
    expect(resolveJoinOptions()).toEqual({
      bootstrap: { mode: 'auto', timeout: 10_000, threshold: 0.8 },
      timings: { heartbeatMs: 150, electionMs: 1_500, leaseMs: 1_350 },
      isOptional: false,
      requestMs: 10_000,
      snapshots: { intervalMs: 120_000, threshold: 8_192, trailing: 10_240, retain: 3 },
      limits: { key: 4_096, value: 1 << 20, command: 4 << 20, batch: 10_000, uncommitted: 64 << 20, append: 1 << 20 },
      history: { revisions: 100_000, age: Infinity, bytes: 64 << 20 },
      fixedLimits: { history: false, trailing: false, retain: false },
      machine: undefined,
      role: 'voter',
      maxVoters: 5,
      minVoters: 3,
      replaceMs: 10_000,
      removeMs: 86_400_000,
      leaseReads: false,
      repair: true,
      advertise: true,
      useDht: true,
      admission: 'open', isLocalOnly: true, encryptAtRest: false
    })
  })

  it('combines own timeouts with a preset', () => {
    const { timings, requestMs } = resolveJoinOptions({ preset: 'local', timeouts: { election: 300 } })
    expect(timings).toEqual({ heartbeatMs: presets.local.heartbeat, electionMs: 300, leaseMs: 270 })
    expect(requestMs).toBe(presets.local.request)
  })

  it('increases the election timeout with the heartbeat', () => {
    expect(resolveJoinOptions({ timeouts: { heartbeat: 1_000 } }).timings.electionMs).toBe(5_000)
  })

  it.each(['keep-both', 'winner', 'last-writer'] as const)('accepts %s as onSplit', onSplit => {
    expect(resolveJoinOptions({ onSplit }).onSplit).toBe(onSplit)
  })

  it('increases the command limit for the largest key and value', () => {
    const { limits } = resolveJoinOptions({ limits: { value: 5 << 20 } })
    expect(limits.command).toBeGreaterThan((5 << 20) + limits.key)
  })

  it('accepts founders as peer ids or strings', () => {
    const { bootstrap } = resolveJoinOptions({ bootstrap: { mode: 'founders', founders: [peer] } })
    expect(bootstrap.founders).toEqual([peer.toString()])
  })

  const bad: Array<[string, unknown, RegExp]> = [
    ['an unknown option', { bootstrp: {} }, /Unknown option "bootstrp"/],
    ['an unknown bootstrap option', { bootstrap: { timout: 1 } }, /Unknown option "timout" in bootstrap/],
    ['a history age of 0', { history: { age: 0 } }, /history.age/],
    ['an unknown limit', { limits: { keys: 1 } }, /Unknown option "keys" in limits/],
    ['options that are no object', 7, /must be an object/],
    ['an unknown preset', { preset: 'lunar' }, /preset must be one of local, regional, global/],
    ['an unknown bootstrap mode', { bootstrap: { mode: 'maybe' } }, /bootstrap.mode/],
    ['expect without its number', { bootstrap: { mode: 'expect' } }, /bootstrap.expect/],
    ['a number without expect', { bootstrap: { expect: 3 } }, /bootstrap.expect/],
    ['waitForAddresses: false without expect', { bootstrap: { waitForAddresses: false } }, /only with bootstrap.mode "expect"/],
    ['expect of 0', { bootstrap: { mode: 'expect', expect: 0 } }, /from 1 to 9/],
    ['expect with a fraction', { bootstrap: { mode: 'expect', expect: 2.5 } }, /an integer/],
    ['founders mode without founders', { bootstrap: { mode: 'founders' } }, /bootstrap.founders/],
    ['invalid founders', { bootstrap: { mode: 'founders', founders: ['bob'] } }, /"bob" is not a peer id/],
    ['an allow-list with automatic formation', { admission: 'allow-list' }, /needs bootstrap.mode "founders"/],
    ['a duplicate founder', { bootstrap: { mode: 'founders', founders: [peer, peer.toString()] } }, /twice/],
    ['a threshold over 1', { bootstrap: { threshold: 1.5 } }, /bootstrap.threshold/],
    ['an election timeout too near to the heartbeat', { timeouts: { heartbeat: 100, election: 200 } }, /at least 3/],
    ['NaN', { timeouts: { request: NaN } }, /timeouts.request/],
    ['a number as a string', { maxVoters: '3' }, /maxVoters/],
    ['an unknown role', { role: 'boss' }, /role/],
    ['a text as backups', { backups: '/var/backups' }, /backups must be an object/],
    ['backups without a place', { backups: { every: '1h' } }, /backups\.to must be a directory or s3:/],
    ['backups at an unknown kind of URL', { backups: { to: 'ftp://host/backups' } }, /Name a directory, or s3:/],
    ['backups more often than once a second', { backups: { to: 'b', every: 60 } }, /backups\.every must be/],
    ['backups of which none is kept', { backups: { to: 'b', keep: 0 } }, /backups\.keep must be/],
    ['an unknown value of onSplit', { onSplit: 'loser' }, /onSplit must be one of keep-both, last-writer, winner/],
    ['a machine without restore', { machine: { apply: () => [], snapshot: () => [] } }, /no method restore/],
    ['a command larger than a frame', { limits: { command: 64 << 20 } }, /limits.command/]
  ]
  it.each(bad)('refuses %s', (_what, options, message) => {
    expect(() => resolveJoinOptions(options as JoinOptions)).toThrow(InvalidArgumentError)
    expect(() => resolveJoinOptions(options as JoinOptions)).toThrow(message)
  })
})

describe('resolveClientOptions', () => {
  it('takes its timeouts from a preset, unless they are set', () => {
    expect(resolveClientOptions({ preset: 'global' })).toMatchObject({ requestMs: 30_000, attemptMs: 10_000 })
    expect(resolveClientOptions({ preset: 'global', timeouts: { request: 900 } })).toMatchObject({ requestMs: 900, attemptMs: 300 })
    expect(() => resolveClientOptions({ preset: 'far' as never })).toThrow(/preset.*global/)
  })

  it('leaves time for a second attempt', () => {
    const { requestMs, attemptMs } = resolveClientOptions({ timeouts: { request: 900 } })
    expect({ requestMs, attemptMs }).toEqual({ requestMs: 900, attemptMs: 300 })
  })

  it('accepts peer ids, and addresses with a peer id', () => {
    const address = multiaddr(`/ip4/127.0.0.1/tcp/1/p2p/${peer.toString()}`)
    expect(resolveClientOptions({ peers: [peer, address] }).peers).toEqual([peer, address])
  })

  it('refuses an address without a peer id, because the client could not verify the peer', () => {
    expect(() => resolveClientOptions({ peers: [multiaddr('/ip4/127.0.0.1/tcp/1')] })).toThrow(/names no peer id/)
  })

  it('refuses other values and unknown options', () => {
    expect(() => resolveClientOptions({ peers: ['x' as never] })).toThrow(InvalidArgumentError)
    expect(() => resolveClientOptions({ peer: [] } as never)).toThrow(/Unknown option "peer"/)
  })
})

describe('resolveInit and checkPeer', () => {
  it('accepts a directory or a store, but not both', () => {
    expect(resolveInit({ dataDir: 'x' })).toMatchObject({ dataDir: 'x', advertise: 8, limits: { frameBytes: 8 << 20, streams: 16, requests: 8_192, joins: 30, watches: 1_024 } })
    expect(() => resolveInit({ dataDir: 'x', store: {} as never })).toThrow(/not both/)
    expect(() => resolveInit({ dataDir: '' })).toThrow(/must be a path/)
    expect(() => resolveInit({ advertise: 1_000 })).toThrow(/advertise/)
  })

  it.each<[string, object, RegExp]>([
    ['frames that are too small for a command', { frameBytes: 1 << 20 }, /limits.frameBytes/], ['no streams', { streams: 0 }, /limits.streams/],
    ['partialBytes smaller than a frame', { partialBytes: 1 << 20 }, /limits.partialBytes/], ['a fraction of joins', { joins: 0.5 }, /limits.joins/],
    ['an unknown limit', { colour: 1 }, /Unknown option "colour" in limits/]
  ])('refuses limits with %s', (_what, limits, message) => {
    expect(() => resolveInit({ limits })).toThrow(message)
  })

  it('accepts a peer id as object or string', () => {
    expect(checkPeer(peer.toString(), 'peer').equals(peer)).toBe(true)
    expect(() => checkPeer('nobody', 'peer')).toThrow(InvalidArgumentError)
    expect(() => checkPeer(undefined, 'peer')).toThrow(/must be a peer id/)
  })
})
