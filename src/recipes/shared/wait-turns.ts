import { TaskLimit } from '../../scheduling/task-limit.js'
import type { RecipeContext } from './context.js'

interface Turns<Notes> { readonly limit: TaskLimit, readonly notes: Partial<Notes>, users: number }

/** Limits how many waiters of one handle take a step at the same time. Thousands may begin or wake together. */
export class WaitTurns<Notes = object> {
  readonly #byName = new WeakMap<RecipeContext['kv'], Map<string, Turns<Notes>>>()

  constructor (private readonly most: number) {}

  /** Waiters with different `name`s have separate limits. A step can leave `notes` for later ones, which last while any waits. */
  async run<T> ({ kv }: RecipeContext, signal: AbortSignal, step: (notes: Partial<Notes>) => Promise<T>, name = ''): Promise<T> {
    const byName = this.#byName.get(kv) ?? new Map<string, Turns<Notes>>()
    const turns = byName.get(name) ?? { limit: new TaskLimit(this.most), notes: {}, users: 0 }
    this.#byName.set(kv, byName.set(name, turns))
    turns.users++
    try {
      return await turns.limit.run(() => step(turns.notes), signal)
    } finally {
      if (--turns.users === 0) byName.delete(name)
    }
  }
}
