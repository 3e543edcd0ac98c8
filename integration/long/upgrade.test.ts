import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { Mesh } from '../../examples/support/mesh.js'
import { Writer } from './writer.js'
import type { RemoteJoinOptions } from '../../examples/support/node-api.js'

const NS = '/raft/upgrade'
const options: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } }
/** The commit or tag to upgrade from. The default is the last one with format 2 of the data directory. */
const PREVIOUS = process.env.UPGRADE_FROM ?? '39b0141'

const run = promisify(execFile)

/** Builds the previous version in `cwd`. Returns the path of its node program. */
async function buildPrevious (cwd: string): Promise<string> {
  await run('git', ['clone', '--no-checkout', '.', cwd])
  await run('git', ['checkout', PREVIOUS], { cwd })
  await run('npm', ['ci', '--include=dev'], { cwd })
  await run('npm', ['run', 'build'], { cwd })
  return join(cwd, 'dist/examples/support/node-process.js')
}

it('a rolling upgrade under load loses no acknowledged write, whichever version leads', async ({ skip }) => {
  const isKnown = await run('git', ['cat-file', '-e', PREVIOUS]).then(() => true, () => false)
  if (!isKnown) skip(`This test needs git, and a clone that has ${PREVIOUS}`)
  await using mesh = await Mesh.create({ prefix: 'raftmesh-upgrade-' })
  const program = await buildPrevious(join(mesh.directory, 'previous'))
  for (const name of ['a', 'b', 'c']) await mesh.start(name, { program })
  await mesh.joinAll(NS, options)
  await mesh.leader(NS)

  await using writer = new Writer(mesh, NS)
  await writer.written(100)
  for (const old of mesh.nodes) {
    // Not a clean stop, so that the new version has to replay the old one's log.
    await old.kill('SIGKILL')
    const upgraded = await mesh.start(old.name)
    await upgraded.call('join', { namespace: NS, options })
    await upgraded.call('ready', { namespace: NS, timeoutMs: 60_000 })
    for (const node of mesh.nodes) {
      const leader = await mesh.leader(NS)
      if (leader !== node) await leader.call('transferLeadership', { namespace: NS, to: node.peer })
      await writer.written(50)
    }
  }
  await writer.stop()

  for (const node of mesh.nodes) {
    await node.call('barrier', { namespace: NS })
    const rows = new Map(await node.call('dump', { namespace: NS, prefix: '' }))
    expect(writer.acknowledged.filter(key => rows.get(key) !== key)).toEqual([])
  }
})
