/** Writes the fixtures of command set 14: `make.js CHECKOUT`. See ../README.md. */
import { makeFixtures } from '../set-11/write.js'
import { SET_14 } from './node.js'
import { writeContent, writeDispute, writeStream, writeVersions } from './write.js'

const others = { stream: writeStream, versions: writeVersions, dispute: writeDispute }
await makeFixtures(import.meta.url, { ...SET_14, writeContent, others })
