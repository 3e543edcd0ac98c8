import { expect, it } from 'vitest'
import { LeaseNotFoundError } from '../../../src/errors.js'
import { sendToKnownGroup } from '../../../src/requests/handle/group-bound.js'

it.each([
  ['stays in its group', ['new'], [], ['new'], 'new'],
  ['moves during the call', ['old', 'new'], [], ['old', 'new'], 'new'],
  ['meets its group in this call', [undefined, 'new'], [], [undefined], 'new'],
  ['knows groups only from its fences', [undefined], ['old', 'new'], ['old', 'new'], 'new'],
  ['has not learned of its move', ['old'], [], ['old', undefined], undefined]
])('a handle that %s names the group that has executed its command, or none', async (_, views, likely, tried, group) => {
  const sent: unknown[] = []
  const present = (): string | undefined => views[Math.min(sent.length, views.length - 1)]
  const { clusterId } = await sendToKnownGroup(present, async clusterId => {
    sent.push(clusterId)
    if (clusterId === 'old') throw new LeaseNotFoundError('moved')
    return { index: 1, result: new Uint8Array() }
  }, likely.map(clusterId => ({ clusterId })))
  expect([sent, clusterId]).toEqual([tried, group])
})
