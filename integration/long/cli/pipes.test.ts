import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CliNode } from '../../support/cli-process.js'
import { programPath } from '../../../test/support/program.js'

describe.skipIf(process.platform !== 'linux')('in a shell', () => {
  let home: string
  let node: CliNode

  async function shell (script: string): Promise<string> {
    const env = { ...process.env, HOME: home, RAFTMESH_DATA: '~/data/', RAFTMESH_KEY_FILE: '~/key', NS: '/raft/pool/a' }
    const prelude = `set -eo pipefail; raftmesh () { '${process.execPath}' '${programPath('src/cli/main.js')}' "$@"; }`
    return (await promisify(execFile)('bash', ['-c', `${prelude}; ${script}`], { cwd: home, env })).stdout
  }

  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), 'raftmesh-pipes-'))
    await shell('raftmesh keygen --out=~/key')
    const flags = ['--pool', '/raft/pool', '--replicas', '1', '--listen', '/ip4/127.0.0.1/tcp/0', '--mdns=off', '--bootstrap-mode', 'force']
    node = new CliNode(join(home, 'data'), [...flags, '--key-file', join(home, 'key')])
    await node.addresses()
    await shell('raftmesh ready /raft/pool; raftmesh pool create /raft/pool a; raftmesh set $NS colour green')
    await shell('head -c 300000 /dev/urandom | raftmesh set $NS large -; raftmesh backup $NS saved')
  }, 120_000)
  afterAll(async () => {
    await node.kill()
    await rm(home, { recursive: true })
  })

  it.each([
    ['raftmesh keygen --out -', /^\S{43,}\n$/],
    ['raftmesh keygen --out >(cat)', /^\S{43,}\n$/],
    ['raftmesh backup $NS /dev/stdout > out; raftmesh backup verify <(cat out)', /pool\/a/],
    ['raftmesh backup $NS --to "file://$HOME/place/" --key-file <(cat key)', /read it back/],
    ['raftmesh export $NS >(grep colour)', /green/],
    ['raftmesh export $NS - | head -c 7', /^\{"key":$/],
    ['raftmesh export $NS /dev/stdout | raftmesh import $NS /dev/stdin', /imported 2 keys/],
    ['raftmesh pool restore /raft/pool --name b --from - < saved', /b is restored/],
    ['raftmesh pool restore /raft/pool --name c --from <(cat saved)', /c is restored/],
    ['raftmesh pool restore /raft/pool --name d --from=~/saved', /d is restored/]
  ])('%s works', async (script, output) => { expect(await shell(script)).toMatch(output) })

  it.each([
    ['raftmesh backup $NS - | head -c 1', 'incomplete'],
    ['raftmesh backup $NS - > /dev/full', 'incomplete'],
    ['ulimit -f 1; raftmesh export $NS - > cut', 'incomplete'],
    ['raftmesh keys $NS > /dev/full', 'incomplete'],
    ['ulimit -f 1; raftmesh help > cut', 'incomplete'],
    ['raftmesh backup $NS >(head -c 1)', 'Cannot write the backup'],
    ['raftmesh backup $NS new/', 'ends with a slash'],
    ['raftmesh export $NS .', 'is a directory'],
    ['raftmesh pool restore /raft/pool --from - < saved', 'exactly one --name']
  ])('%s fails', async (script, message) => {
    await expect(shell(script)).rejects.toMatchObject({ stderr: expect.stringContaining(message) })
  })
})
