import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import type { TestOrder, TestReport } from './test-worker.js'

/** Time after which a test counts as hanging, in ms. A bug can make it loop for ever, so that its own time limit has no effect. */
const HANG_MS = 10 * 60_000

/** A process that runs test files with vitest, one at a time. It starts with the first run, and again after it has died. */
export class TestProcess {
  private child: ChildProcess | undefined

  constructor (private readonly root: string) {}

  async run (order: TestOrder): Promise<TestReport> {
    const child = this.child ??= fork(new URL('./test-worker.js', import.meta.url), [], { cwd: this.root, execArgv: [], stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    return await new Promise(resolve => {
      const finish = (report: TestReport): void => {
        clearTimeout(timer)
        child.off('message', finish).off('exit', exited)
        resolve(report)
      }
      const lost = (error: string): void => {
        this.end()
        finish({ passed: [], failed: undefined, errors: [error] })
      }
      const exited = (code: number | null, signal: string | null): void => { lost(`vitest ended by itself: ${signal ?? `code ${code}`}`) }
      const timer = setTimeout(lost, HANG_MS, `no end after ${HANG_MS / 1000} s`)
      child.on('message', finish).on('exit', exited).send(order)
    })
  }

  end (): void {
    this.child?.kill('SIGKILL')
    this.child = undefined
  }
}
