import { TaskLimit } from '../../base/async/task-limit.js'
import type { RecipeContext } from './context.js'

interface Line { readonly limit: TaskLimit, users: number }

/** Limits how many waiters of one handle take a step at the same time. Thousands may begin or wake together. */
export class WaitTurns {
  readonly #lines = new WeakMap<RecipeContext['kv'], Map<string, Line>>()

  constructor (private readonly most: number) {}

  /** Waiters with different `name`s have separate limits. */
  async run<T> ({ kv }: RecipeContext, signal: AbortSignal, step: () => Promise<T>, name = ''): Promise<T> {
    const lines = this.#lines.get(kv) ?? new Map<string, Line>()
    const line = lines.get(name) ?? { limit: new TaskLimit(this.most), users: 0 }
    this.#lines.set(kv, lines.set(name, line))
    line.users++
    try {
      return await line.limit.run(step, signal)
    } finally {
      if (--line.users === 0) lines.delete(name)
    }
  }
}
