import type { Clock } from '../../../base/async/clock.js'

export interface FormationProgress { readonly phase: string, readonly detail: string, readonly elapsedMs: number }

/** Reports the progress of formation to the program. Events before `join` resolves are kept until its caller can add a listener. */
export class FormationEvents {
  #early: FormationProgress[] | undefined = []

  constructor (private readonly clock: Clock, private readonly emit: (progress: FormationProgress) => void) {}

  report (progress: FormationProgress): void {
    if (this.#early === undefined) this.emit(progress)
    else this.#early.push(progress)
  }

  /** Call this right before `join` resolves. The events follow in the next turn. */
  open (): void {
    this.clock.setImmediate(() => {
      const early = this.#early ?? []
      this.#early = undefined
      for (const progress of early) this.emit(progress)
    })
  }
}
