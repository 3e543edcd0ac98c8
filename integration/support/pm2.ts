import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, onTestFinished } from 'vitest'

/**
 * Stops the daemon of PM2 and its applications when the running test ends, even if its process is killed. The daemon leaves the
 * process group, so no signal to the tests reaches it.
 *
 * @param variables - must name the daemon's folder in `PM2_HOME`
 */
export function stopPm2AfterTest (pm2: string, variables: NodeJS.ProcessEnv): void {
  expect(variables).toHaveProperty('PM2_HOME')
  // `read` returns when its input closes, which the end of this process causes too.
  const guard = spawn('sh', ['-c', 'read _; exec "$0" kill', pm2], {
    env: { ...process.env, ...variables }, detached: true, stdio: ['pipe', 'ignore', 'ignore']
  })
  const exited = once(guard, 'exit')
  onTestFinished(async () => {
    guard.stdin.end()
    expect(await exited, 'exit code and signal of "pm2 kill"').toEqual([0, null])
  }, 60_000)
}
