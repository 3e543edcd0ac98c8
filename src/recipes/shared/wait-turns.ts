import { TaskLimit } from '../../base/async/task-limit.js'
import type { RecipeContext } from './context.js'

interface Turns { readonly limit: TaskLimit, users: number }

/** Limits how many waiters of one handle take a step at the same time. Thousands may begin or wake together. */
export class WaitTurns {
  readonly #byName = new WeakMap<RecipeContext['kv'], Map<string, Turns>>()

  constructor (private readonly most: number) {}

  /** Waiters with different `name`s have separate limits. */
  async run<T> ({ kv }: RecipeContext, signal: AbortSignal, step: () => Promise<T>, name = ''): Promise<T> {
    const byName = this.#byName.get(kv) ?? new Map<string, Turns>()
    const turns = byName.get(name) ?? { limit: new TaskLimit(this.most), users: 0 }
    this.#byName.set(kv, byName.set(name, turns))
    turns.users++
    try {
      return await turns.limit.run(step, signal)
    } finally {
      if (--turns.users === 0) byName.delete(name)
    }
  }
}
