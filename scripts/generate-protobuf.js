// Generates the code of every .proto file in src/, or of the ones named as arguments, into a pb/ folder beside it. Run it with `npm run generate`, and
// commit the result.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { rewrite } from './rewrite-protobuf.js'

// Not through npx, which is a .cmd program on Windows.
const PROTONS = join('node_modules/protons', JSON.parse(readFileSync('node_modules/protons/package.json', 'utf8')).bin.protons)

const named = process.argv.slice(2)
const protos = named.length > 0 ? named : readdirSync('src', { recursive: true, encoding: 'utf8' }).filter(f => f.endsWith('.proto')).map(f => join('src', f))
// Written elsewhere first, so that the tree never holds a half-written file.
const scratch = mkdtempSync(join(tmpdir(), 'raftmesh-protobuf-'))

try {
  for (const proto of protos) {
    const name = basename(proto, '.proto') + '.ts'
    execFileSync(process.execPath, [PROTONS, '--output', scratch, proto], { stdio: 'inherit' })
    const code = rewrite(readFileSync(join(scratch, name), 'utf8'), { path: proto, text: readFileSync(proto, 'utf8') })
    const out = join(dirname(proto), 'pb')
    mkdirSync(out, { recursive: true })
    // The strict settings of this project refuse the generated code's unused parameters. Its types are still checked where they are used.
    writeFileSync(join(out, name), '// @ts-nocheck\n' + code)
  }
} finally {
  rmSync(scratch, { recursive: true })
}
