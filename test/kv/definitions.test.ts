import { expect, it } from 'vitest'
import { ONE_ITEM } from '../../src/kv/definitions/definition.js'
import { OPERATIONS } from '../../src/kv/definitions/operations.js'
import { QUEUE_COMMANDS } from '../../src/kv/definitions/queue-commands.js'

// The build checks the two directives.
it('accepts no definition without its cost', () => {
  const { load, ...command } = QUEUE_COMMANDS['queue-push']
  const { work, ...operation } = OPERATIONS.push
  // @ts-expect-error a command needs `load`
  void (command satisfies typeof QUEUE_COMMANDS['queue-push'])
  // @ts-expect-error an operation needs `work`
  void (operation satisfies typeof OPERATIONS.push)
  // `loadOfCommand` assumes this load for a single push, without decoding it.
  expect([load, work]).toEqual([ONE_ITEM, ONE_ITEM.work])
})
