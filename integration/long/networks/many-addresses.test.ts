import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { Host } from '../../support/routed-network.js'

const NAMESPACE = '/raft/demo'
const missing = await RoutedNetwork.whyMissing({ hasRouters: false })

describe.skipIf(missing !== undefined)(`machines with 30 addresses before the real one${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  it.each(['founded the group together', 'joined it later'])('find each other without their bootstrap node, if they have %s', async how => {
    await using network = await RoutedNetwork.open()
    const key = ['--key-file', join(network.directory, 'key')]
    await writeFile(key[1], randomBytes(32).toString('base64url'), { mode: 0o600 })
    const hosts: Host[] = []
    for (const name of ['a', 'b', 'c']) hosts.push(await network.server(name, { bridges: 30, subnet: '192.168.7' }))
    const modeOf = (host: Host): string[] => how.startsWith('founded') ? ['--expect', '3'] : ['--bootstrap-mode', host === hosts[0] ? 'force' : 'join']
    const start = (host: Host): ReturnType<typeof network.start> =>
      network.start(host, '--namespace', NAMESPACE, ...modeOf(host), '--join', `${hosts[0].publicAddress}:${PORT}`, ...key)

    const first = hosts.map(start)
    await Promise.all(first.map(async node => await node.until(({ event, state }) => event === 'state' && (state === 'follower' || state === 'leader'))))
    await vi.waitFor(async () => { expect((await first[1].run('members', NAMESPACE, ...key)).out).toMatch('may fail: 1 voter') }, 40_000)
    expect(await first[2].run('set', NAMESPACE, 'key', 'value', ...key)).toMatchObject({ code: 0 })
    await Promise.all(first.map(async node => { await node.kill() }))

    const [b] = hosts.slice(1).map(start)
    await b.addresses()
    expect(await b.run('set', NAMESPACE, 'key', 'again', '--timeout', '25s', ...key)).toMatchObject({ code: 0 })
  }, 90_000)
})
