import { constants } from 'node:os'

/** A command that must not run while this process does not, because nothing would renew its lease. */
export interface Supervised {
  readonly kill: () => void
  /** Stops the command. Returns the function to call when this process runs again. */
  readonly suspend?: (() => () => Promise<void>) | undefined
}

/** Ctrl-\, Ctrl-Break of Windows, and other signals that would end this process without its `exit` event. */
const FATAL = ['SIGQUIT', 'SIGBREAK', 'SIGUSR2', 'SIGALRM', 'SIGXCPU'] as const
/** Ctrl-Z, and a read of the terminal in a background job. With a listener for SIGTTOU, a write to the terminal would repeat for ever. */
const SUSPENDING = ['SIGTSTP', 'SIGTTIN'] as const

let running: Set<Supervised> | undefined

/**
 * Returns the set of commands that stop and end with this process. The first call adds the listeners, so it must come before a command
 * starts. All commands share them, or Node.js would warn of a leak.
 */
export function supervisedCommands (): Set<Supervised> {
  if (running !== undefined) return running
  const commands = running = new Set<Supervised>()
  const suspend = (signal: NodeJS.Signals): void => {
    const resumes = [...commands].map(command => command.suspend?.())
    // Without a listener, the signal stops this process inside `kill`. Unlike SIGSTOP, it does nothing if no shell could continue it.
    process.off(signal, suspend)
    process.kill(process.pid, signal)
    process.on(signal, suspend)
    for (const resume of resumes) void resume?.()
  }
  process.on('exit', () => { for (const command of commands) command.kill() })
  for (const signal of FATAL.filter(hasDefaultAction)) process.on(signal, () => { process.exit(128 + constants.signals[signal]) })
  for (const signal of SUSPENDING.filter(hasDefaultAction)) process.on(signal, suspend)
  return commands
}

const hasDefaultAction = (signal: NodeJS.Signals): boolean => signal in constants.signals && process.listenerCount(signal) === 0
