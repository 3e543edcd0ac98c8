/**
 * Runs an example by its name:
 *
 *     npm run example -- scores
 */
import { readdirSync } from 'node:fs'

const names = readdirSync(new URL('.', import.meta.url), { recursive: true, encoding: 'utf8' })
  .flatMap(path => /^([^/\\]+)[/\\]main\.js$/.exec(path)?.[1] ?? [])
  .sort()
const [name = ''] = process.argv.splice(2, 1)
if (names.includes(name)) {
  await import(new URL(`${name}/main.js`, import.meta.url).href)
} else if (name === 'demo') {
  // Another name for `npm start`.
  await import(new URL('../demo/main.js', import.meta.url).href)
} else {
  console.error(`${name === '' ? 'Name an example' : `There is no example "${name}"`}: npm run example -- NAME\n\n${names.join('\n')}`)
  process.exitCode = 2
}
