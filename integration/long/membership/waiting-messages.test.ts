import { expect, it, onTestFinished, vi } from 'vitest'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode } from '../../../src/index.js'
import { NodeHealth } from '../../../src/health/node-health.js'
import { LocalNodes } from '../../support/local-nodes.js'

const NAMESPACE = '/raft/waiting'
const wait = { timeout: 30_000, interval: 100 }

it('a group without a majority names the cause on its last member, and on a node that joins', async () => {
  await using nodes = await LocalNodes.start(['a', 'b', 'c'])
  const clusters = await Promise.all(nodes.all.map(async node => await node.join(NAMESPACE, { bootstrap: { mode: 'expect', expect: 3 } })))
  await clusters[0].ready()
  await using web = await serveHttp(nodes.all[0], { secret: false })
  await Promise.all(nodes.all.splice(1).map(async node => { await node.stop() }))
  const probe = async (): Promise<string> => await (await fetch(`${web.url}/ready`)).text()
  await expect.poll(probe, wait).toMatch(/there is no leader: node .* does not answer, and node .* does not answer/)

  const late = await nodes.add('d')
  const joining = await late.join(NAMESPACE, { bootstrap: { mode: 'join' } })
  const whyNotReady = async (): Promise<string> => await joining.ready({ timeout: 200 }).then(() => 'ready', String)
  await expect.poll(whyNotReady, wait).toMatch(/is joining the group. It has not heard from a leader.*start its missing voters/)
}, 90_000)

it('a node that stops with a stalled disk says once what it waits for', async () => {
  onTestFinished(() => { vi.restoreAllMocks() })
  await using nodes = await LocalNodes.start(['a'])
  await using healthy = await createNode()
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue()
  await healthy.stop()
  vi.spyOn(NodeHealth.prototype, 'isStalled', 'get').mockReturnValue(true)
  await Promise.all([nodes.all[0].stop(), nodes.all[0].stop()])
  expect(warnings.mock.calls).toEqual([[expect.stringContaining('waits for its disk'), { type: 'RaftMeshWarning', code: 'RAFTMESH_SLOW_STOP' }]])
}, 30_000)
