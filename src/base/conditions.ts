import { InvalidArgumentError } from '../errors.js'

/**
 * Refuses conditions that are present and undefined, so that an undefined variable does not make a write unconditional. Call it after
 * `checkOptions`.
 *
 * @throws InvalidArgumentError
 */
export function checkConditions (options: object | undefined, names: readonly string[], what: string): void {
  if (options === undefined) return
  for (const name of names) {
    if (!(name in options) || Reflect.get(options, name) !== undefined) continue
    const advice = name === 'version' && what === 'set' ? ', or 0 for a key that must not exist' : ''
    throw new InvalidArgumentError(`${name} of ${what} is undefined, so nothing was changed: pass its value${advice}. ` +
      'If you mean no such condition, leave it out')
  }
}

/** Returns the conditions that are not undefined. It is for parsed input, in which undefined means that the user has left one out. */
export function givenConditions<T extends object> (conditions: T): Partial<T> {
  return Object.fromEntries(Object.entries(conditions).filter(([, wanted]) => wanted !== undefined)) as Partial<T>
}
