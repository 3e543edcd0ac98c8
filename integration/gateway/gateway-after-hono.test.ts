import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { programPath } from '../../test/support/program.js'

it('a gateway that is loaded after a server of Hono has started keeps its connections', async () => {
  const program = programPath('integration/gateway/after-hono-process.js')
  const output = await promisify(execFile)(process.execPath, [program], { timeout: 60_000, killSignal: 'SIGKILL' })
  expect(output).toEqual({ stdout: 'listener 200 200 404 200 ready change\nfetch 200 200 404 200 ready change\n', stderr: '' })
})
