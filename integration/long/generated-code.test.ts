import { execFile } from 'node:child_process'
import { cp, mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'

const protos = (await readdir('src', { recursive: true })).filter(file => file.endsWith('.proto')).map(file => join('src', file))

it.each(protos)('the code in pb/ is generated from %s', async proto => {
  const scratch = await mkdtemp(join(tmpdir(), 'raftmesh-generated-'))
  onTestFinished(async () => { await rm(scratch, { recursive: true }) })
  const copy = join(scratch, basename(proto))
  await cp(proto, copy)
  await promisify(execFile)(process.execPath, ['scripts/generate-protobuf.js', copy])
  const code = join('pb', `${basename(proto, '.proto')}.ts`)
  const [stored, generated] = await Promise.all([dirname(proto), scratch].map(async folder => await readFile(join(folder, code), 'utf8')))
  expect(stored.replaceAll('\r\n', '\n') === generated, `run "npm run generate ${proto}"`).toBe(true)
})
