import { InvalidArgumentError } from '../errors.js'

/** The state machine of a member does not fit its group. Programs see an InvalidArgumentError. */
export class WrongMachineError extends InvalidArgumentError {}
