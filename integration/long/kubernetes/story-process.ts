/** Runs one story as process 1 of new namespaces, and prints its outcome as JSON. All other processes there end with it. */
import { Deployment } from './deployment.js'
import { STORIES } from './stories.js'
import type { SetName } from './deployment.js'
import type { StoryName } from './stories.js'

const [story, name, root, directory, earlier] = process.argv.slice(2)
// The test has gone.
process.stdin.on('end', () => process.exit(1)).resume()

// As in a container.
process.umask(0o022)

const set = await Deployment.start(name as SetName, root, directory, earlier)
const facts = await STORIES[story as StoryName](set)
process.stdout.write(JSON.stringify({ ...await set.finish(), facts }), () => process.exit(0))
