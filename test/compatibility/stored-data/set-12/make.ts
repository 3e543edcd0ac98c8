/** Writes the fixtures of command set 12: `make.js CHECKOUT`. See ../README.md. */
import { makeFixtures } from '../set-11/write.js'
import { SET_12 } from './node.js'
import { writeContent } from './write.js'

await makeFixtures(import.meta.url, { ...SET_12, writeContent })
