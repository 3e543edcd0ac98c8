import { MissingKeyError } from '../../base/request-errors.js'
import { isRefusal } from '../../formation/refusal.js'

/**
 * The optional namespaces or pools whose key or settings were refused. Other nodes may have the only copies, so this one does not get ready
 * even if its program catches the error.
 */
export class RefusedOpens {
  readonly #names = new Set<string>()

  get names (): string[] { return [...this.#names] }

  /** Call it when the program opens this name again. */
  forget (name: string): void { this.#names.delete(name) }

  /** Call it with the error of each open that has failed. */
  note (name: string, isOptional: boolean, error: unknown): void {
    if (isOptional && (isRefusal(error) || error instanceof MissingKeyError)) this.#names.add(name)
  }
}
