import { expect, it } from 'vitest'
import { listenWarnings } from '../../../src/cli/commands/start.js'

it.each(['[::]:4001', '/ip6/::/tcp/4001'])('warns that %s accepts no IPv4', async address => {
  expect(await listenWarnings([address])).toEqual([expect.stringContaining('add --listen 0.0.0.0:4001')])
})

it.each([[], ['[::1]:4001'], ['[::]:4001', '0.0.0.0:4001']].map(listen => ({ listen })))('does not warn of $listen', async ({ listen }) => {
  expect(await listenWarnings(listen)).toEqual([])
})
