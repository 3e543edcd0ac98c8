import { factsOf, withFacts } from '../../errors.js'

/** See `Failure.hint` in command.proto. */
type Hint = 'no-leader' | 'no-id' | 'no-result' | 'hand-over' | 'sign-again'

export const withHint = <E extends Error>(error: E, hint: Hint): E => withFacts(error, { ...factsOf(error), hint })

export const hasHint = (error: unknown, hint: Hint): boolean => factsOf(error).hint === hint
