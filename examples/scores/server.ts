/** The score server, standalone or as one node of a cluster. README.md lists its options. */
import { runMember } from './member.js'
import { readOptions } from './options.js'
import { runStandalone } from './standalone.js'
import type { Options } from './options.js'

let options: Options
try {
  options = readOptions(process.argv.slice(2), process.env['RAFT_SECRET'])
} catch (error) {
  console.error((error as Error).message)
  process.exit(2)
}
await (options.raft === undefined ? runStandalone(options) : runMember(options, options.raft))
