/** The parts that pipe.test.ts also loads into other realms. */
export { InvalidValueError } from '../../src/errors.js'
export { Calls } from '../../src/spawn/calls.js'
export { Pipe } from '../../src/spawn/pipe.js'
export { Plain } from '../../src/spawn/values.js'

export const realm = { Array, Map, Object, SyntaxError }
