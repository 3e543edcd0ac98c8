import { expect, it } from 'vitest'
import { alertRules } from '../../integration/support/promql.js'
import { parseCommand } from '../../src/cli/args.js'
import { page } from './tables.js'

const runbooks = [...page('troubleshooting.md').matchAll(/^### (Raft\w+)\n\n[^#]+?```sh\nraftmesh (.*)\n```\n\n\S/mg)]

it('has a runbook for each alert, with a command that exists', () => {
  expect(runbooks.map(([, name]) => name)).toEqual(alertRules.map(({ name }) => name))
  for (const [, , line] of runbooks) expect(parseCommand([...line.split(' '), '--data', 'data'], {})).toHaveProperty('command')
})
