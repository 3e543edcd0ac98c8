import type { RecipeContext } from './context.js'

/** How long a handle uses the old commands after its group has refused a new one. */
export const OLD_WAY_MS = 60_000

/** Remembers which handles have a group that lacks a command, so that they do not send it before each call. */
export class NewerCommand {
  readonly #refusedUntil = new WeakMap<RecipeContext['kv'], number>()

  isRefused ({ kv, clock }: RecipeContext): boolean { return clock.now() < (this.#refusedUntil.get(kv) ?? -Infinity) }

  noteRefusal ({ kv, clock }: RecipeContext): void { this.#refusedUntil.set(kv, clock.now() + OLD_WAY_MS) }
}
