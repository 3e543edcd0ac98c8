import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { newPeer } from '../mesh/support/dial-world.js'
import { parseCommand } from '../../src/cli/args.js'
import { RemoteNode } from '../../src/cli/remote-node.js'
import { EncryptionKey, generateEncryptionKey } from '../../src/crypto/index.js'
import { RelayConnections } from '../../src/mesh/relay/relay-connections.js'
import { temporaryDirectory } from '../storage/support.js'
import type { Parsed } from '../../src/cli/command.js'
import type { RelayContext } from '../../src/mesh/relay/relay-context.js'

it('has the key of --key-file for the relay when compact dials through it', async () => {
  const [relay, member] = [await newPeer(), await newPeer()]
  const key = generateEncryptionKey()
  const file = join(await temporaryDirectory(), 'key')
  await writeFile(file, key, { mode: 0o600 })
  const open = vi.spyOn(RelayConnections.prototype, 'open').mockRejectedValue(new Error('no socket in this test'))
  onTestFinished(() => { open.mockRestore() })
  const address = `/ip4/127.0.0.1/tcp/1/p2p/${relay.toString()}/p2p-circuit/p2p/${member.toString()}`
  const limits = { signal: new AbortController().signal, timeoutMs: 10_000 }
  await using node = await RemoteNode.connect(parseCommand(['compact', '--peer', address, '--key-file', file], {}) as Parsed, limits)
  await expect(node.ask({ compact: { start: true } }, limits)).rejects.toThrow('no socket in this test')
  const { context } = open.mock.contexts[0] as { context: RelayContext }
  expect(context.keys().clients.map(ring => ring?.current.id)).toEqual([new EncryptionKey(key).id])
})
