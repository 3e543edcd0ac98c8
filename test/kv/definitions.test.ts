import { expect, it } from 'vitest'
import { ONE_ITEM } from '../../src/kv/definitions/definition.js'
import { OPERATIONS } from '../../src/kv/definitions/operations.js'
import { QUEUE_COMMANDS } from '../../src/kv/definitions/queue-commands.js'
import { KEY_COMMANDS } from '../../src/kv/definitions/key-commands.js'
import { UPKEEP_COMMANDS } from '../../src/kv/definitions/upkeep-commands.js'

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

it('every tag that 0.7.0 lacks has a definition that names its command set', () => {
  const tagsWithoutSet = (definitions: Record<string, { set?: unknown, read: object }>): string =>
    [...new Set(Object.values(definitions).flatMap(({ set, read }) => set === undefined ? Object.keys(read) : []))].sort((a, b) => +a - +b).join(' ')
  expect(tagsWithoutSet({ ...KEY_COMMANDS, ...QUEUE_COMMANDS, ...UPKEEP_COMMANDS })).toBe(
    '1 2 3 4 6 7 8 13 14 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 47 64 65 66 67 80 81 98 99 100 101 102 103 104 105 106 107')
  expect(tagsWithoutSet(OPERATIONS)).toBe('1 2 4 5 6 8 9 11 12 32 33 34 35 48')
})
