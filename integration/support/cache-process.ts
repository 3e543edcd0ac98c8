/** Asks the cache for one entry. If this process has to fill it, it writes its name, and finishes when its input ends. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { cached } from '../../test/compatibility/cache.js'

const entry = cached('entry', async directory => {
  await writeFile(join(directory, process.argv[2]), '')
  process.stdout.write('filling\n')
  await text(process.stdin)
})
process.stderr.write('asked\n')
await entry
