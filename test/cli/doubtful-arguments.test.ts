import { expect, it } from 'vitest'
import { parseCommand } from '../../src/cli/args.js'

const parsing = (line: string) => (): unknown => parseCommand(line.split(' '), {})

it('refuses U+FFFD, unless it is meant', () => {
  expect(parsing('get /raft/a caf\ufffd')).toThrow('--allow-fffd')
  expect(parsing('get /raft/a caf\ufffd --allow-fffd')()).toMatchObject({ positionals: ['/raft/a', 'caf\ufffd'] })
})

it('refuses a flag that has two values', () => {
  expect(parsing('get /raft/a k --data a --data b')).toThrow('--data is given twice')
  expect(parsing('get /raft/a k --json --json=off')).toThrow('--json is given twice')
  expect(parsing('get /raft/a k --data a --data a --json --json=on --peer b --peer c')).not.toThrow()
})
