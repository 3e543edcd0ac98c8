/** No fixture has format 2 of the data directory, so the last commit with that format writes it here. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'vitest'
import { builtCheckout, hasCheckout, OLDER_COMMIT } from '../../test/compatibility/old-version.js'
import { Mesh } from '../../test/support/mesh.js'
import { KV } from './ledger-member.js'
import { expectEqualRows, NAMES, optionsOf } from './rolling-upgrade.js'
import { Writer } from './writer.js'

it(`an upgrade of all nodes from ${OLDER_COMMIT} loses no acknowledged write`, async ({ skip }) => {
  if (!await hasCheckout(OLDER_COMMIT)) skip(`This test needs git, and a clone that has ${OLDER_COMMIT}`)
  await using mesh = await Mesh.create({ prefix: 'raftmesh-upgrade-' })
  const previous = await builtCheckout(OLDER_COMMIT)
  // Older commits have the harness in examples/.
  const harness = existsSync(join(previous, 'test/support')) ? 'test/support' : 'examples/support'
  const program = join(previous, 'dist', harness, 'node-process.js')
  for (const name of NAMES) await mesh.start(name, { program })
  await mesh.joinAll(KV, optionsOf(KV))
  await mesh.leader(KV)

  await using writer = new Writer(mesh, KV)
  await writer.written(100)
  await writer.stop()
  // Not a clean stop, so that the new version has to replay the old one's log.
  for (const name of NAMES) await mesh.node(name).kill()
  for (const name of NAMES) await mesh.start(name)
  await mesh.joinAll(KV, optionsOf(KV))
  await mesh.leader(KV)
  await expectEqualRows(mesh, writer.acknowledged)
})
