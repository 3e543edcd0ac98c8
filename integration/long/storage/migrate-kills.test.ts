import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { migrateNode, migrationReport } from '../../../src/recovery/offline/migrate.js'
import { APP, expected, LIST, recordsOf, SECRET, stateOf, useFixtures } from '../../../test/recovery/offline/format-1.js'

const fixtures = useFixtures()

describe('a migration whose process is killed', () => {
  it('can be repeated, wherever the kill came, and no namespace opens with a part of its data', async () => {
    const encryptionKey = expected.key
    const keep = [SECRET, LIST]
    const options = { keep, follow: { [APP]: 'ab'.repeat(32) }, reports: [await fixtures.report('c')], encryptionKey }
    const whole = await fixtures.copy('a')
    const before = await recordsOf(whole)
    let reports = 0
    await migrateNode({ ...options, dataDir: whole, onProgress: () => { reports++ } })
    expect(reports).toBeGreaterThan(15)

    for (let at = 0; at < reports; at++) {
      const dataDir = await fixtures.copy('a')
      const argv = [programPath('integration/long/storage/migrate-process.js'), JSON.stringify({ ...options, dataDir }), `${at}`]
      expect(await once(spawn(process.execPath, argv, { stdio: 'inherit' }), 'exit')).toEqual([null, 'SIGKILL'])
      for (const { namespace, state } of (await migrationReport({ dataDir, encryptionKey })).namespaces) {
        if (state === 'waiting') await expect(stateOf(dataDir, namespace)).rejects.toThrow('raftmesh migrate')
      }

      const { kept, oldDirectory, waiting } = await migrateNode({ ...options, dataDir })
      expect(waiting).toEqual([])
      for (const namespace of keep) {
        expect(await stateOf(dataDir, namespace), `kill ${at}`).toEqual({ ...await stateOf(whole, namespace), clusterId: kept[namespace] })
      }
      expect(await recordsOf(oldDirectory)).toEqual(before)
    }
  })
})
