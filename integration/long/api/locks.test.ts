import { appendFile, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Register } from '../../../test/recipes/support/register.js'
import { client, mesh, orphans, run, sh, useLockProcesses } from '../../api/lock-processes.js'

describe('locks of real processes', () => {
  useLockProcesses()

  it('never runs two commands at the same time', async () => {
    const file = join(mesh.directory, 'overlap')
    await appendFile(file, '')
    const all = Array.from({ length: 5 }, () => run('turns', ...sh(`echo begin $RAFTMESH_LOCK_TOKEN >> ${file}; sleep 0.2; echo end $RAFTMESH_LOCK_TOKEN >> ${file}`)))
    expect(await Promise.all(all.map(async ({ exit }) => await exit))).toEqual([0, 0, 0, 0, 0])
    const lines = (await readFile(file, 'utf8')).trim().split('\n').map(line => line.split(' '))
    const tokens = lines.filter(([what]) => what === 'begin').map(([, token]) => Number(token))
    expect(lines).toEqual(tokens.flatMap(token => [['begin', String(token)], ['end', String(token)]]))
    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b))
  })

  it('gives the lock of a killed holder to the next one when its lease has expired', async () => {
    const holder = run('killed', '--ttl', '3000', ...sh('echo $$; exec sleep 60'))
    orphans.push(Number(await holder.line()))
    const next = run('killed', ...sh('echo $RAFTMESH_LOCK_TOKEN'))
    holder.child.kill('SIGKILL')
    expect(await next.exit).toBe(0)
  })

  it('gives the lock of a paused holder to the next one, refuses its token and its fence, and ends its command', async () => {
    const disk = new Register()
    const holder = run('still', '--ttl', '8000', ...sh('trap "exit 3" TERM; echo $RAFTMESH_LOCK_TOKEN; while :; do sleep 0.1; done'))
    const oldToken = Number(await holder.line())
    const [row] = (await client.scan({ prefix: '\0lock/still\0' })).rows
    const oldFence = { key: row?.key as Uint8Array, createRevision: oldToken }
    const write = async (fence: typeof oldFence): Promise<boolean> => (await client.txn({ compare: [fence], then: [{ type: 'set', key: 'still', value: String(fence.createRevision) }] })).succeeded
    expect(await write(oldFence)).toBe(true)

    holder.child.kill('SIGSTOP')
    await using lock = await client.lock('still')
    expect(lock.token).toBeGreaterThan(oldToken)
    expect(disk.write('new', lock.token)).toBe(true)
    expect(disk.write('old', oldToken)).toBe(false)
    expect(await write(oldFence)).toBe(false)
    expect(await client.txn({ compare: [lock.fence()], then: [{ type: 'set', key: 'still', value: 'new' }] })).toMatchObject({ succeeded: true })

    holder.child.kill('SIGCONT')
    expect(await holder.exit).toBe(76)
    expect(holder.errors).toContain('The lock "still" is lost')
    expect(lock.signal.aborted).toBe(false)
  })

  it('kills a command that ignores SIGTERM after the lock is lost', async () => {
    const holder = run('stubborn', '--ttl', '8000', '--grace', '200', ...sh('trap "" TERM; echo $$; while :; do sleep 0.1; done'))
    const pid = Number(await holder.line())
    const [row] = (await client.scan({ prefix: '\0lock/stubborn\0' })).rows
    await client.leases.revoke(row?.lease ?? 0)
    expect(await holder.exit).toBe(76)
    expect(() => process.kill(pid, 0)).toThrow()
  })
})
