/** The command line is wrong: exit code 2, and a hint at the help of `command`. */
export class UsageError extends Error {
  static override readonly name = 'UsageError'
  constructor (message: string, readonly command?: string) {
    super(message)
    this.name = 'UsageError'
  }
}
