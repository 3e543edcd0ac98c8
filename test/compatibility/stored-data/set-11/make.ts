/** Writes the fixtures of command set 11: `make.js CHECKOUT`. See ../README.md. */
import { SET_11 } from './node.js'
import { makeFixtures, writeContent } from './write.js'

await makeFixtures(import.meta.url, { ...SET_11, writeContent })
