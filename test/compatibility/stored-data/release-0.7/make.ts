/** Writes the fixtures of version 0.7.0: `make.js CHECKOUT`. See ../README.md. */
import { makeFixtures } from '../set-11/write.js'
import { writeContent } from '../set-14/write.js'
import { RELEASE_0_7 } from './node.js'
import { writeCopy, writeMerged, writePool, writeWeak, writeZoned } from './write.js'

const others = { zoned: writeZoned, copy: writeCopy, merged: writeMerged, weak: writeWeak, pool: writePool }
await makeFixtures(import.meta.url, { ...RELEASE_0_7, writeContent, others })
