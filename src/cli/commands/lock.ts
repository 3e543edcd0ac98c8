import { LeaseLostError, RaftMeshError } from '../../errors.js'
import { systemClock } from '../../base/async/clock.js'
import { slowStopMs } from '../../node/stop/slow-stop.js'
import { HeldTicket } from '../../recipes/lock/ticket.js'
import { WaitOverError } from '../../recipes/lock/turns.js'
import { addLeaseGrace } from '../../recipes/shared/lease-ttl.js'
import { GRACE_MS, runCommand } from '../child.js'
import { printProgress } from '../output.js'
import { reach } from '../shared-options.js'
import { throughOutages } from '../standby.js'
import { withClient } from '../with-client.js'
import type { CommandOptions } from '../child.js'
import type { Command, DataContext, Parsed } from '../command.js'
import type { Lock } from '../../recipes/lock/lock.js'
import type { Held } from '../../recipes/lock/ticket.js'
import type { Recipes } from '../../recipes/recipes.js'

/** Exit codes besides those of the command itself: others hold the lock; the lock was lost. */
export const NOT_FREE = 75
const LOST = 76

/** Runs a command while holding a lock. Returns the command's exit code. */
export async function runLock (client: Recipes, parsed: Parsed, context: DataContext): Promise<number> {
  const { signal, output, json } = context
  const [, name = ''] = parsed.positionals
  const graceMs = parsed.number('grace') ?? GRACE_MS
  addLeaseGrace(client, graceMs)
  const lock = await acquire(client, name, parsed, context)
  if (lock === undefined || lock instanceof WaitOverError) {
    const code = lock === undefined ? 'NOT_FREE' : lock.code
    const text = lock !== undefined && code === undefined ? lock.message : `the lock "${name}" is not free`
    printProgress(output, json, { lock: name, held: false, code }, text, ['lock'])
    return NOT_FREE
  }
  const env = { RAFTMESH_LOCK_NAME: lock.name, RAFTMESH_LOCK_TOKEN: String(lock.token) }
  try {
    return await runWhileHeld(lock, parsed.rest, { env, until: [signal], output, graceMs })
  } finally {
    await reportRelease(name, lock.release(), output)
  }
}

/** Waits for the release of a lock or a leadership. Says so if it fails, because this process ends and cannot repeat it. */
export async function reportRelease (
  name: string, release: Promise<void>, output: DataContext['output'], clock = systemClock
): Promise<void> {
  const notice = clock.setTimer(slowStopMs(0), () => { output.err(`waiting for the group to confirm the release of "${name}"`) })
  try {
    await release
  } catch (error) {
    if (!(error instanceof RaftMeshError)) throw error
    output.err(`"${name}" was not released, so others may wait for its ttl: ${error.message}`)
  } finally {
    notice.cancel()
  }
}

/** Runs a command, and ends it if the lock or leadership is lost. Returns its exit code, or `LOST`. */
export async function runWhileHeld (held: Held, command: readonly string[], options: CommandOptions): Promise<number> {
  let isUnconfirmed = false
  const renew = async (signal: AbortSignal): Promise<void> => {
    await HeldTicket.renew(held, signal).catch((error: unknown) => {
      isUnconfirmed = !signal.aborted
      throw error
    })
  }
  const code = await runCommand(command, { ...options, until: [held.signal, ...options.until], renew }).catch((error: unknown) => {
    // It was lost before the command started.
    if (!held.signal.aborted) throw error
    return LOST
  })
  if (!held.signal.aborted) return isUnconfirmed ? LOST : code
  options.output.err(`raftmesh: ${(held.signal.reason as Error).message}`)
  // The group keeps the lease for the rest of the grace, and this process ends before a release in the background.
  await HeldTicket.giveUp(held)
  return LOST
}

async function acquire (client: Recipes, name: string, parsed: Parsed, context: DataContext): Promise<Lock | WaitOverError | undefined> {
  const { signal } = context
  const [ttl, wait] = [parsed.number('ttl'), parsed.number('timeout')]
  if (parsed.flag('try')) return await client.tryLock(name, { ttl, signal })
  try {
    return await client.lock(name, { ttl, wait, signal })
  } catch (error) {
    if (error instanceof WaitOverError) return error
    // Only a command that was waiting already goes on. Commands that a timer starts must not pile up during an outage.
    if (wait !== undefined || !(error instanceof LeaseLostError)) throw error
    return await throughOutages('for the lock', async () => await client.lock(name, { ttl, signal }), context)
  }
}

export const lockCommands = {
  lock: {
    positionals: ['NS', 'NAME'],
    rest: 'CMD',
    summary: 'run a command while holding a lock, and exit with its exit code',
    options: {
      ...reach,
      ttl: { type: 'string', value: 'MS', help: 'if raftmesh dies, others get the lock after this many ms (default 10000) plus --grace' },
      try: { type: 'boolean', help: 'do not wait: exit with 75 if others hold the lock' },
      timeout: { type: 'string', value: 'MS', help: 'wait at most this many ms, then exit with 75 (default: no limit)' },
      grace: {
        type: 'string', value: 'MS',
        help: 'if the lock is lost (exit code 76): ms between SIGTERM and SIGKILL for the command (default 5000)'
      }
    },
    run: withClient(runLock, { isPatient: true })
  }
} as const satisfies Record<string, Command>
