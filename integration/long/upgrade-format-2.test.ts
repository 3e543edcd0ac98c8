/** No fixture has format 2 of the data directory, so the last commit with that format writes it here. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'vitest'
import { builtCheckout, hasCheckout, OLDER_COMMIT } from '../../test/compatibility/old-version.js'
import { Mesh } from '../../test/support/mesh.js'
import { KV } from './ledger-member.js'
import { expectEqualRows, makeLeader, NAMES, optionsOf, startAgain } from './rolling-upgrade.js'
import { Writer } from './writer.js'

it(`a rolling upgrade from ${OLDER_COMMIT} loses no acknowledged write, whichever version leads`, async ({ skip }) => {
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
  for (const name of NAMES) {
    // Not a clean stop, so that the new version has to replay the old one's log.
    await mesh.node(name).kill()
    await startAgain(mesh, name, [KV])
    for (const node of mesh.nodes) {
      await makeLeader(mesh, node, [KV])
      await writer.written(50)
    }
  }
  await writer.stop()
  await expectEqualRows(mesh, writer.acknowledged)
})
