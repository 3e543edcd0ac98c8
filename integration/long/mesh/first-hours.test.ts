import { it } from 'vitest'
import { expectOldMeshToWork } from './old-mesh/judge.js'

it('a mesh whose nodes come and go finds each group in its first three hours', async ({ signal }) => {
  await expectOldMeshToWork({ hours: 3, visitMinutes: 45, stepSeconds: 600, pings: false }, signal)
})
