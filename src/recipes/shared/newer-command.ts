import type { RecipeContext } from './context.js'

/** How long a handle remembers that its group has refused a request, in ms. */
export const REFUSAL_MS = 60_000

/** Remembers the handles whose group has refused one kind of request, so that they do not try it again before each call. */
export class RecentRefusals {
  readonly #until = new WeakMap<RecipeContext['kv'], number>()

  has ({ kv, clock }: RecipeContext): boolean { return clock.now() < (this.#until.get(kv) ?? -Infinity) }

  add ({ kv, clock }: RecipeContext): void { this.#until.set(kv, clock.now() + REFUSAL_MS) }
}
