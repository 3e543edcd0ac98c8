import { spawn } from 'node:child_process'

/**
 * Reads the ids of process groups until its input ends. Then it kills them and, with the /proc of Linux, the processes of their sessions
 * and all descendants. It stops each group when it finds it, so that no process loses its parent or starts another one meanwhile.
 */
const SCRIPT = `
trap '' HUP INT QUIT TERM
groups=' ' found=' '
while read -r group; do groups="$groups$group "; done
for group in $groups; do kill -STOP "-$group"; done
read -r self rest < /proc/self/stat
before=
while [ "$self" = $$ ] && [ "$before" != "$found" ]; do
  before=$found
  for file in /proc/[0-9]*/stat; do
    read -r stat < "$file" || continue
    set -f
    set -- "\${stat%% *}" \${stat##*) }
    set +f
    case $found in *" $1 "*) continue; esac
    case $groups in *" $4 "* | *" $5 "*) ;; *) case $found in *" $3 "*) ;; *) continue; esac; esac
    [ "$4" -gt 1 ] || continue
    kill -STOP "-$4"
    groups="$groups$4 " found="$found$1 "
  done
done
for group in $groups; do kill -KILL "-$group"; done`

let hasWarned = false

/**
 * A shell that kills the processes of a command if this process dies, also by SIGKILL. The kernel then closes the pipe between the two.
 * A second Node.js would take 40 MB for each command, and die of the same `killall node`.
 */
export class Watchdog implements AsyncDisposable {
  // In its own session, so that a signal to the job of this process does not reach it.
  readonly #shell = spawn('/bin/sh', ['-c', SCRIPT], { detached: true, stdio: ['pipe', 'ignore', 'ignore'], cwd: '/', env: {} })
  readonly #ended: Promise<void>

  /** `warn` is called if the shell cannot start, once in each process. */
  constructor (warn: (cause: string) => void) {
    this.#ended = new Promise(resolve => {
      this.#shell.on('exit', () => { resolve() }).on('error', ({ message }) => {
        if (!hasWarned) warn(message)
        hasWarned = true
        resolve()
      })
    })
    // The shell has not started, or somebody has killed it. Node.js makes no streams if it has run out of file descriptors.
    if (this.#shell.pid !== undefined) this.#shell.stdin.on('error', () => {})
  }

  watch (group: number): void {
    if (this.#shell.pid !== undefined) this.#shell.stdin.write(`${group}\n`)
  }

  /** Ends the shell, and leaves the processes alone. */
  async [Symbol.asyncDispose] (): Promise<void> {
    if (this.#shell.pid !== undefined) this.#shell.kill('SIGKILL')
    await this.#ended
  }
}
