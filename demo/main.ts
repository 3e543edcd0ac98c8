/**
 * The demo: three node processes form two namespaces, a client writes and reads, the leader is killed, and no acknowledged write is lost.
 * Exits with 0 if all checks pass, and with 1 otherwise.
 *
 *     npm start            runs and ends by itself
 *     npm start -- --stay  keeps the nodes running afterwards, until Ctrl-C
 */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Mesh } from '../test/support/mesh.js'
import { BrokenPromise } from '../test/support/checks.js'
import { CRON, DEMO, Story } from './story.js'
import { bold, dim, green, red, Timeline } from './timeline.js'

const DEADLINE = 58_000

const { values: args } = parseArgs({
  options: { stay: { type: 'boolean', default: false }, help: { type: 'boolean', short: 'h', default: false } }
})
if (args.help) {
  console.log('npm start [-- --stay]\n\n  --stay   keep the nodes running after the demo, and print commands to try')
  process.exit(0)
}

/** Resolves at the first Ctrl-C or SIGTERM. The second one exits at once. */
const interrupted = new Promise<string>(resolve => {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      resolve(signal)
      process.once(signal, () => { process.exit(130) })
    })
  }
})

async function demo (): Promise<number> {
  const timeline = new Timeline()
  await using mesh = await Mesh.create({ prefix: 'raftmesh-demo-' })
  console.log(`${bold('raftmesh')} ${dim(`data in ${mesh.directory}, removed at the end`)}`)
  const story = new Story(mesh, timeline)
  const deadline = AbortSignal.timeout(DEADLINE)
  const late = new Promise<never>((_resolve, reject) => {
    deadline.addEventListener('abort', () => { reject(new BrokenPromise(`the demo took longer than ${DEADLINE / 1_000} s`)) })
  })
  const stopped = await Promise.race([story.run(), late, interrupted])
  if (typeof stopped === 'string') {
    console.log(`\n${stopped}: stopping the nodes`)
    return 130
  }
  const width = Math.max(...story.figures.map(([what]) => what.length))
  timeline.heading('Results')
  for (const [what, value] of story.figures) console.log(`  ${what.padEnd(width)}  ${value}`)
  console.log(`\n${green('All checks passed')} in ${(timeline.elapsed() / 1_000).toFixed(1)} s.`)
  if (args.stay) await stay(mesh)
  timeline.end()
  return 0
}

async function stay (mesh: Mesh): Promise<void> {
  const cli = `node ${fileURLToPath(new URL('../src/cli/main.js', import.meta.url))}`
  const nodes = mesh.nodes
  const [first] = nodes
  console.log(`\n${bold('The nodes keep running')} until you press Ctrl-C:\n`)
  for (const node of nodes) console.log(`  ${node.name}  ${node.address}  ${dim(`process ${node.pid}, data ${node.config.dataDir}`)}`)
  console.log(`
Try these commands in another terminal:

  PEER=${first?.address}
  ${cli} members ${DEMO} --peer $PEER
  ${cli} set ${DEMO} colour green --peer $PEER
  ${cli} get ${DEMO} colour --peer $PEER
  ${cli} keys ${CRON} --peer $PEER
  ${cli} status ${DEMO} --peer $PEER

Add a node of your own:

  ${cli} start --namespace ${DEMO} --join $PEER --data ./node-4
`)
  await interrupted
  console.log('\nStopping the nodes')
}

/** If cleaning up after an error fails too, returns both errors, the first one first. */
function causes (error: unknown): unknown[] {
  const { name, error: later, suppressed } = error as { name?: string, error?: unknown, suppressed?: unknown }
  return name === 'SuppressedError' ? [...causes(suppressed), ...causes(later)] : [error]
}

try {
  process.exitCode = await demo()
} catch (error) {
  for (const cause of causes(error)) {
    if (cause instanceof BrokenPromise) console.error(`\n${red('A check failed')}: ${cause.message}`)
    else console.error(`\n${red('The demo failed')}: ${cause instanceof Error ? cause.stack ?? cause.message : String(cause)}`)
  }
  process.exit(1)
}
