/** Writes the fixtures of command set 13: `make.js CHECKOUT`. See ../README.md. */
import { makeFixtures } from '../set-11/write.js'
import { SET_13 } from './node.js'
import { writeContent, writeSealed } from './write.js'

await makeFixtures(import.meta.url, { ...SET_13, writeContent, others: { sealed: writeSealed } })
