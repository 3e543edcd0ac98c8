// A script that runs an encrypted node by its variables, reads the output and exit codes of commands, and restores a backup.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { CLI, hasFields, output, run, start, until } from '../support.mjs'

const serves = async target => await until(async () => (await run(`keys ${target}`)).code === 0)

writeFileSync('raft.key', await output('keygen'), { mode: 0o600 })
Object.assign(process.env, { RAFTMESH_DATA: 'data', RAFTMESH_KEY_FILE: 'raft.key' })
const node = start('--preset local --snapshot-retain 2', { RAFTMESH_NAMESPACE: '/raft/a,/raft/b', RAFTMESH_BOOTSTRAP_MODE: 'force' })
await serves('/raft/a')
await serves('/raft/b')

await output('set /raft/a color -', { input: 'blue' })
assert.equal(await output('get /raft/a color'), 'blue\n')
assert.equal(await output('keys /raft/a'), 'color\n')
hasFields(await run('get /raft/b color'), { code: 1, out: '' })
hasFields(await run('get'), { code: 2, out: '' })
hasFields(await run('lock /raft/a backup --ttl 10000', { script: 'echo held; exit 7' }), { code: 7, out: 'held\n' })

// A script may join standard error to the output, so the value must be all that the command prints.
const ask = `"${process.execPath}" ${CLI} election leader /raft/a boss 2>&1`
assert.equal(await output('election run /raft/a boss anna', { script: ask }), 'anna\n')

await output('queue push /raft/a orders apples')
hasFields(JSON.parse(await output('queue length /raft/a orders --json')), { ready: 1, taken: 0, dead: 0 })

await output('backup /raft/a a.backup')
await node.stop()
await output('restore a.backup --namespace /raft/a --data restored')
const restored = start('--namespace /raft/a --data restored')
await serves('/raft/a --data restored')
assert.equal(await output('get /raft/a color --data restored'), 'blue\n')
await restored.stop()
