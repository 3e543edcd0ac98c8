// Measures a restart of a lone node, from the start of the process to its first write: node scripts/time-start.js FOLDER...
//
// Each folder is a project that has installed a tarball of `npm pack`. They are measured in turns, so that other work on the machine
// affects them equally. It needs Linux, for the CPU time of the child.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const ROUNDS = 15
const ENTRIES = { createNode: 'raftmesh', spawnNode: 'raftmesh/spawn' }

const program = (start, dataDir) => `
  import { readFileSync } from 'node:fs'
  import { ${start} } from '${ENTRIES[start]}'
  const node = await ${start}({ dataDir: ${JSON.stringify(dataDir)} })
  await (await node.join('/raft/start')).set('greeting', 'hello')
  const wall = performance.now()
  const { user, system } = process.cpuUsage()
  // The user and system time of the child, in units of 10 ms.
  const [childUser, childSystem] = node.pid ? readFileSync('/proc/' + node.pid + '/stat', 'utf8').split(' ').slice(13).map(Number) : [0, 0]
  console.log(JSON.stringify({ wall, cpu: (user + system) / 1000 + (childUser + childSystem) * 10 }))
  await node.stop()`

const folders = process.argv.slice(2)
if (folders.length === 0) throw new Error('Name a folder in which raftmesh is installed: node scripts/time-start.js FOLDER...')

const directory = mkdtempSync(join(tmpdir(), 'raftmesh-start-'))
const rows = Object.keys(ENTRIES).flatMap(start => folders.map(folder => ({ start, folder, runs: [] })))
try {
  for (let round = 0; round <= ROUNDS; round++) {
    for (const [index, { start, folder, runs }] of rows.entries()) {
      const code = program(start, join(directory, String(index)))
      const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', code], { cwd: folder, encoding: 'utf8' })
      // The first round founds the group.
      if (round > 0) runs.push(JSON.parse(printed))
    }
  }
} finally {
  rmSync(directory, { recursive: true, force: true })
}

const median = (runs, name) => Math.round(runs.map(run => run[name]).sort((a, b) => a - b)[runs.length >> 1])
for (const { start, folder, runs } of rows) {
  process.stdout.write(`${start} in ${folder}: ${median(runs, 'wall')} ms, and ${median(runs, 'cpu')} ms of CPU time\n`)
}
