import { expect, it } from 'vitest'
import { runScenario } from '../../support/mesh/scenario.js'

it('a node closes the connections that only served a query, and those that have gone silent, and no others', async ({ signal }) => {
  expect(await runScenario('connections', {}, signal)).toEqual({
    idle: ['hub', 'member', 'dialled', 'dialling', 'chatting', 'older', 'called', 'calling'],
    dialsWhileIdle: 0,
    withoutHandle: ['hub', 'dialled', 'dialling', 'chatting', 'older'],
    ofNode: ['hub', 'plain', 'dialled', 'dialling', 'chatting', 'older', 'called', 'calling'],
    silent: [true, false]
  })
})
