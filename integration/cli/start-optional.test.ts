import { join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryDirectory } from '../../test/storage/support.js'
import { CliNode, runCli } from '../support/cli-process.js'

const OPENS = ['--namespace', '/raft/mail', '--namespace', '/raft/shop', '--pool', '/raft/tenants', '--expect', '3', '--http', '127.0.0.1:0', '--no-secret']

it('`raftmesh start` waits only for the namespaces and pools that are not --optional', async () => {
  const node = new CliNode(join(await temporaryDirectory(), 'a'), [...OPENS, '--optional', '/raft/mail', '--optional', '/raft/tenants'])
  try {
    const { url } = await node.until(({ event }) => event === 'http')
    const reasons = async (): Promise<unknown> => (await (await fetch(`${String(url)}/ready`)).json() as { reasons: object }).reasons
    await expect.poll(reasons, { timeout: 60_000 }).toEqual({ '/raft/shop': 'this node is forming' })
  } finally {
    await node.kill()
  }
})

it('refuses an --optional that names nothing of the node', async () => {
  const { code, err } = await runCli(['start', '--data', await temporaryDirectory(), ...OPENS, '--optional', '/raft/male'])
  expect(err).toContain('--optional /raft/male names nothing that this node opens')
  expect(code).toBe(2)
})

it('names the flag if another replica runs without a namespace', async () => {
  const [directory, shop] = [await temporaryDirectory(), ['--namespace', '/raft/shop', '--expect', '2']]
  const old = new CliNode(join(directory, 'old'), shop)
  let updated: CliNode | undefined
  try {
    updated = new CliNode(join(directory, 'new'), [...shop, '--namespace', '/raft/mail', '--join', (await old.addresses())[0]])
    const { detail } = await updated.until(({ detail }) => String(detail).includes('runs without /raft/mail'))
    expect(detail).toContain('--optional /raft/mail')
  } finally {
    await Promise.all([old.kill(), updated?.kill()])
  }
})
