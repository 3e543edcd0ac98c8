import { readFile } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { parseCommand } from '../../src/cli/args.js'
import { unknownVariables } from '../../src/cli/environment.js'
import type { Parsed } from '../../src/cli/command.js'

const start = (flags: string[], env: NodeJS.ProcessEnv = {}): Parsed => parseCommand(['start', ...flags], env) as Parsed

describe('values of flags and variables', () => {
  it('are durations where the help says MS', () => {
    expect(start(['--election', '2s']).number('election')).toBe(2_000)
    expect(start([], { RAFTMESH_REMOVE_AFTER: '1h' }).number('remove-after')).toBe(3_600_000)
    expect(() => start(['--expect', '3s']).number('expect')).toThrow('--expect must be a number, got "3s"')
  })

  it.each(['0x10', '1e999', '1,000', ' '])('are refused as %j, under the name that was used', text => {
    expect(() => start([`--expect=${text}`]).number('expect')).toThrow('--expect must be a number')
    expect(() => start([], { RAFTMESH_ELECTION: text }).number('election')).toThrow('RAFTMESH_ELECTION must be a number of ms or a duration')
  })

  it('are switches in all common spellings', () => {
    expect(['TRUE', 'yes', 'on', '1', 'False', 'no', 'off', '0'].map(text => start([], { RAFTMESH_MDNS: text }).flag('mdns')))
      .toEqual([true, true, true, true, false, false, false, false])
    expect(start(['--mdns=yes']).flag('mdns')).toBe(true)
    expect(start(['--mdns=off'], { RAFTMESH_MDNS: 'on' }).flag('mdns')).toBe(false)
    expect(() => start(['--mdns='])).toThrow('--mdns must be true or false, got ""')
    expect((parseCommand(['set', '/raft/a', 'key', '--', '--json=no'], {}) as Parsed).positionals).toContain('--json=no')
  })

  it('have no empty entry after a trailing comma', () => {
    expect(start([], { RAFTMESH_JOIN: '127.0.0.1:1, 127.0.0.1:2,' }).list('join')).toEqual(['127.0.0.1:1', '127.0.0.1:2'])
  })
})

describe('unknownVariables', () => {
  it.each([
    ['RAFTMESH_JION', 'RAFTMESH_JOIN'], ['RAFTMESH_DATA_DIR', 'RAFTMESH_DATA'], ['RAFTMESH_PEERS', 'RAFTMESH_PEER'],
    ['RAFTMESH_KEYFILE', 'RAFTMESH_KEY_FILE'], ['RAFTMESH_SECERT', 'RAFTMESH_SECRET'], ['RAFTMESH_NAMESPACES', 'RAFTMESH_NAMESPACE']
  ])('answers %s with %s, and does not show the value', (name, nearest) => {
    expect(unknownVariables({ [name]: 'hidden' })).toEqual([`The variable ${name} is unknown and has no effect. The nearest name is ${nearest}`])
  })

  it('knows the variables of all commands, and those that raftmesh sets for the programs that it runs', async () => {
    const others = JSON.parse(await readFile(new URL('../../api/variables.json', import.meta.url), 'utf8')) as string[]
    expect(others).toContain('RAFTMESH_LOCK_TOKEN')
    expect(unknownVariables(Object.fromEntries([...others, 'RAFTMESH_PEER', 'RAFTMESH_HTTP_KEY', 'PATH'].map(name => [name, '1'])))).toEqual([])
  })

  it('knows those of a service of Kubernetes', () => {
    expect(unknownVariables({
      RAFTMESH_SERVICE_HOST: '10.0.0.1',
      RAFTMESH_SERVICE_PORT: '4001',
      RAFTMESH_SERVICE_PORT_HTTP: '8080',
      RAFTMESH_PORT: 'tcp://10.0.0.1:4001',
      RAFTMESH_PORT_4001_TCP: 'tcp://10.0.0.1:4001',
      RAFTMESH_PORT_4001_TCP_ADDR: '10.0.0.1',
      RAFTMESH_HTTP_PORT: 'tcp://10.0.0.2:8080'
    })).toEqual([])
    expect(unknownVariables({ RAFTMESH_PORT: '4001' })).toHaveLength(1)
  })
})
