import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { cpuMs, HangDetector, LOOKS } from './cpu-time.js'
import type { ChildProcess } from 'node:child_process'
import type { SeedResult } from '../suites.js'
import type { RangeOrder, SeedFailure, WorkerReport } from './protocol.js'

/** The script of a worker. */
export const WORKER = fileURLToPath(new URL('./worker.js', import.meta.url))

export interface RangeEvents {
  readonly passed: (seed: number, result: SeedResult) => void
  readonly failed: (failure: SeedFailure) => void
}

/** A process that runs seeds. If it dies or hangs, its current seed has failed. */
export class WorkerProcess {
  private readonly child: ChildProcess
  private ended = false

  constructor (script: string) {
    this.child = fork(script, [], { execArgv: [], stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  }

  /**
   * Runs a range of seeds. Resolves when the range is complete or the worker has died. `hangMs` is the time limit for a single seed. On a busy
   * machine, it is a limit for the seed's CPU time.
   */
  run (order: RangeOrder, hangMs: number, events: RangeEvents): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    let seed = order.from
    let timer: NodeJS.Timeout | undefined
    const watch = (): void => {
      clearTimeout(timer)
      const beganAt = this.cpuMs()
      const detector = new HangDetector(hangMs)
      const look = (): void => {
        if (detector.hangs(this.cpuMs() - beganAt)) lost('Hang', `no end of this seed after ${hangMs / 1000} s`)
        else timer = setTimeout(look, hangMs / LOOKS)
      }
      timer = setTimeout(look, hangMs / LOOKS)
    }
    const finish = (): void => {
      clearTimeout(timer)
      this.child.off('message', hear).off('exit', exited)
      resolve()
    }
    const lost = (kind: string, message: string): void => {
      if (!this.ended) events.failed({ suite: order.suite, seed, kind, message, stack: '' })
      this.end()
      finish()
    }
    const hear = (report: WorkerReport): void => {
      if (report.type === 'idle') return finish()
      watch()
      if (report.type === 'passed') events.passed(seed, report.result)
      else events.failed(report.failure)
      seed++
    }
    const exited = (code: number | null, signal: string | null): void => lost('Exit', `the worker ended by itself: ${signal ?? `code ${code}`}`)
    this.child.on('message', hear).on('exit', exited)
    this.child.send(order)
    watch()
    return promise
  }

  get alive (): boolean { return !this.ended }

  /** CPU time of the worker. 0 if it cannot be measured. */
  private cpuMs (): number { return cpuMs(this.child.pid ?? 0) ?? 0 }

  end (): void {
    this.ended = true
    this.child.kill('SIGKILL')
  }
}
