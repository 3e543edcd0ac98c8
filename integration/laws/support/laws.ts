/** The laws, which docs/guarantees.md states in full. */
export type Law = 'nothing vanishes' | 'whole' | 'limit' | 'order' | 'one holder' | 'time' | 'same value' | 'no guess'

/** A run has broken a law. */
export class Violation extends Error {
  override name = 'Violation'

  constructor (readonly law: Law, what: string) { super(`${law}: ${what}`) }
}
