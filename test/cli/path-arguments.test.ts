import { homedir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { openBackupStore } from '../../src/backup/store/index.js'
import { parseCommand } from '../../src/cli/args.js'
import { dataDirOf } from '../../src/cli/data-dir.js'
import type { Parsed } from '../../src/cli/command.js'

const parse = (argv: string[], env = {}): Parsed => parseCommand(argv, env) as Parsed
const meant = join(homedir(), 'a b')

describe.each(['~/a b', pathToFileURL(meant).href])('the typed path %#', typed => {
  it('names a file as an argument, an option and a variable', () => {
    expect(parse(['backup', '/raft/a', typed]).positionals[1]).toBe(meant)
    expect(parse(['migrate', `--report=${typed}`]).list('report')).toEqual([meant])
    expect(parse(['start'], { RAFTMESH_KEY_FILE: typed }).text('key-file')).toBe(meant)
  })

  it('names a folder', async () => {
    expect(await dataDirOf(parse(['id', `--data=${typed}`]))).toBe(meant)
    expect(openBackupStore(`${typed}/`).location).toBe(meant)
  })

  it('stays as it is in keys and values', () => {
    expect(parse(['set', '/raft/a', typed, typed]).positionals).toEqual(['/raft/a', typed, typed])
    expect(parse(['export', '/raft/a', '-', '--prefix', typed]).text('prefix')).toBe(typed)
  })
})

it.each([
  [['backup', '/raft/a', '--to', '-'], {}, '--to does not take -'],
  [['id'], { RAFTMESH_DATA: '-' }, 'RAFTMESH_DATA does not take -'],
  [['inspect', '--key-file', '-'], {}, 'or /dev/stdin'],
  [['export', '/raft/a', ''], {}, 'FILE is empty'],
  [['migrate', '--report='], {}, '--report is empty'],
  [['restore', 'file:///a%2Fb'], {}, 'file: URL']
])('refuses %j with %j', (argv, env, message) => { expect(() => parse(argv, env)).toThrow(message) })
