import { it } from 'vitest'
import { expectOldMeshToWork } from './old-mesh/judge.js'

/** Provider records live for 48 hours. */
const hours = Number(process.env['MESH_HOURS'] ?? 50)

it(`a mesh whose nodes come and go finds each group for ${hours} hours, and its tables, dials and disks level off`, { timeout: hours * 120_000 }, async ({ signal }) => {
  await expectOldMeshToWork({ hours, visitMinutes: 60, stepSeconds: 900, pings: process.env['MESH_PINGS'] === '1' }, signal)
})
