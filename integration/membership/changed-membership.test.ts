/** A call must not take the next membership of its node for the one in which it began. */
import { expect, it } from 'vitest'
import { MembershipError, NamespaceDeletedError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from '../kinds/kinds.js'
import type { RaftNode } from '../../src/index.js'

const NS = '/raft/changed'

it('destroy does not follow its group into a merged one, until it is called again', async () => {
  await using nodes = await Nodes.create()
  const outside = await nodes.add('createNode', 'outside')
  const importing = Promise.withResolvers<void>()
  const onSplit = (): undefined => { importing.resolve() }
  const groups = await Promise.all(['left', 'right'].map(async name => {
    const node = await nodes.add('createNode', name, { bootstrap: [] }) as RaftNode
    const cluster = await node.join(NS, { ...ALONE, preset: 'local', onSplit })
    await cluster.batch([name, 'both'].map(key => ({ type: 'set', key, value: name })))
    await cluster.setRole(outside.peerId, 'admin')
    return { node, cluster }
  }))
  const [stays, gives] = groups.sort((a, b) => String(a.cluster.clusterId) < String(b.cluster.clusterId) ? -1 : 1)
  const client = outside.client(NS, { peers: gives.node.addresses() })
  await client.get('both')

  await stays.node.libp2p.dial(gives.node.addresses())
  await importing.promise
  await Promise.all([gives.cluster, client].map(async handle => { await expect(handle.destroy()).rejects.toThrow(MembershipError) }))
  expect(await stays.cluster.keys()).toEqual(['both', 'left', 'right'])
  await gives.cluster.ready()
  await client.destroy()
  await expect(stays.cluster.keys()).rejects.toThrow(NamespaceDeletedError)
})

it.each(KINDS)('joinVoter brings back a node that notices its removal only during the call: %s', async kind => {
  await using nodes = await Nodes.create()
  const [first, second] = [await nodes.add('createNode', 'a'), await nodes.add(kind, 'b')]
  const leader = await first.join(NS, ALONE)
  const LEARNER = { role: 'learner' } as const
  const isListed = (): boolean => leader.members().some(({ peer }) => peer.equals(second.peerId))
  const open = await second.join(NS, LEARNER)
  await open.ready()
  await leader.removeServer(second.peerId, { force: true })
  await open.joinVoter()
  expect(isListed()).toBe(true)

  await leader.demote(second.peerId, { force: true })
  await open.close()
  await leader.removeServer(second.peerId, { force: true })
  const reopened = await second.join(NS, LEARNER)
  await reopened.joinVoter()
  expect(isListed()).toBe(true)

  // The wish has ended with the call.
  await leader.removeServer(second.peerId, { force: true })
  await expect.poll(() => reopened.state(), WAIT).toBe('removed')
})

it('leave says that its node has no group yet, and waits while it is between two memberships', async () => {
  await using nodes = await Nodes.create()
  const [first, second] = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')] as RaftNode[]
  const forming = await second.join('/raft/forming', { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  await expect(forming.leave()).rejects.toThrow('is forming')

  const [resetting, reset] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const machine = {
    apply: (commands: readonly unknown[]) => commands.map(() => Uint8Array.of()),
    async * snapshot () { yield Uint8Array.of(0) },
    restore: async () => {},
    // The node stays between its memberships until this resolves.
    reset: async () => {
      resetting.resolve()
      await reset.promise
    }
  }
  const leader = await first.join(NS, { ...ALONE, preset: 'local', machine })
  const removed = await second.join(NS, { role: 'learner', preset: 'local', machine })
  await removed.ready()
  await leader.removeServer(second.peerId, { force: true })
  await resetting.promise
  const early = await removed.leave({ timeout: 100 }).catch((error: Error) => error.message)
  const leaving = removed.leave()
  reset.resolve()
  await leaving
  expect([early, removed.state()]).toEqual([expect.stringContaining('as a new member: try again in a moment'), 'closed'])
  expect(leader.members()).toHaveLength(1)
})
