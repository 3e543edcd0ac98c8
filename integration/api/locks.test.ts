import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { client, isAlive, mesh, NS, orphans, outsider, run, sh, useLockProcesses } from './lock-processes.js'

describe('locks of real processes', () => {
  useLockProcesses()

  it('returns the exit code of the command, which gets its token', async () => {
    const first = run('codes', ...sh('echo $RAFTMESH_LOCK_TOKEN; exit 7'))
    expect(await first.exit).toBe(7)
    const second = run('codes', ...sh('echo $RAFTMESH_LOCK_TOKEN; kill -KILL $$'))
    expect(await second.exit).toBe(128 + 9)
    expect(Number(second.lines[0])).toBeGreaterThan(Number(first.lines[0]))
    expect(await run('codes', '--', join(mesh.directory, 'nothing')).exit).toBe(127)
  })

  it('does not wait with --try, and waits no longer than --timeout', async () => {
    await using held = await client.lock('taken')
    expect(held.signal.aborted).toBe(false)
    const [trying, patient] = [run('taken', '--try', ...sh('echo had it')), run('taken', '--timeout', '500', ...sh('echo had it'))]
    expect(await trying.exit).toBe(75)
    expect(trying.errors).toContain('the lock "taken" is not free')
    expect(await patient.exit).toBe(75)
    expect([...trying.lines, ...patient.lines]).toEqual([])
    expect((await client.scan({ prefix: '\0lock/taken\0' })).rows).toHaveLength(1)
  })

  it('releases the lock when it gets SIGTERM', async () => {
    const holder = run('stopped', ...sh('trap "exit 3" TERM; echo here; while :; do sleep 0.1; done'))
    await holder.line()
    holder.child.kill('SIGTERM')
    expect(await holder.exit).toBe(3)
    await using lock = await client.tryLock('stopped')
    expect(lock).toBeDefined()
  })

  it('ends at once after a second SIGTERM, together with its command and the child processes of that', async () => {
    const holder = run('twice', ...sh('(trap "" TERM; sh -c \'echo $PPID\'; while :; do sleep 0.1; done); true'))
    const pid = Number(await holder.line())
    orphans.push(pid)
    holder.child.kill('SIGTERM')
    // Signals that arrive at the same time count as one, so repeat the second one.
    while (holder.child.exitCode === null) {
      await new Promise(resolve => { setTimeout(resolve, 50) })
      holder.child.kill('SIGTERM')
    }
    expect(await holder.exit).toBe(1)
    while (await isAlive(pid));
  })

  it.each(['', 'SIGTERM', 'SIGTSTP'] as const)('ends its command and all descendants at SIGKILL, before the next holder starts (signal before: %j)', async first => {
    const name = `killed-${first}`
    // In the command's group, in a group of its own, and in a session of its own whose parent ends with SIGTERM.
    const sleeper = 'sh -c \'trap "" TERM; echo $$; exec sleep 600\''
    const holder = run(name, '--ttl', '3000', '--grace', '1000', ...sh(`${sleeper} & timeout 600 ${sleeper} & setsid ${sleeper} & echo $$; wait`))
    await vi.waitUntil(() => holder.lines.length === 4, 60_000)
    orphans.push(...holder.lines.map(Number))
    const living = async (): Promise<number> => (await Promise.all(orphans.map(isAlive))).filter(Boolean).length
    if (first !== '') holder.child.kill(first)
    if (first === 'SIGTERM') while (await living() === 4);
    holder.child.kill('SIGKILL')
    await using next = await client.lock(name)
    expect([await living(), next.signal.aborted]).toEqual([0, false])
  })

  it('keeps the holder and the order of the waiting processes when the leader is killed', async () => {
    const held = await client.lock('failover', { ttl: 20_000 })
    await using other = outsider.raft.client(NS)
    const order: string[] = []
    const wait = async (name: string): Promise<void> => {
      const lock = await other.lock('failover', { ttl: 20_000 })
      order.push(name)
      await lock.release()
    }
    const waiting: Array<Promise<void>> = []
    for (const name of ['second', 'third']) {
      const before = (await client.scan({ prefix: '\0lock/failover\0' })).rows.length
      waiting.push(wait(name))
      while ((await client.scan({ prefix: '\0lock/failover\0' })).rows.length === before);
    }
    const victim = await mesh.leader(NS)
    await victim.kill()
    await client.set('after', 'the leader is gone')
    expect(held.signal.aborted).toBe(false)
    expect(order).toEqual([])
    await held.release()
    await Promise.all(waiting)
    expect(order).toEqual(['second', 'third'])
  })
})
