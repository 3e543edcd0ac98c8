import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { runExample } from '../../../test/support/run-example.js'

describe('examples', () => {
  it('kv: two namespaces have separate states', async () => {
    const output = await runExample('kv')
    expect(output).toContain('inventory has apples: 12')
    expect(output).toContain('prices, read at another node, has apples: nothing')
    expect(output).toContain("prices has keys: [ 'pears' ]")
    expect(output).toContain('members of prices: 3 and a leader')
  })

  it('client: writes, waits for a barrier, reads, and gets a refusal', async () => {
    const output = await runExample('client')
    expect(output).toMatch(/written at revision \d+\nbarrier at index \d+\nmotto: any node will do\n/)
    expect(output).toContain('TooLargeError, refused')
    expect(output).toMatch(/leader +\S+/)
  })

  it('custom-state-machine: every member has the same ledger, even after a restart', async () => {
    const output = await runExample('custom-state-machine')
    expect(output).toContain('deposit at north: { ok: true, balance: 100 }')
    expect(output).toContain('transfer at south: { ok: true, balance: 70 }')
    expect(output).toContain("too much, at east: { ok: false, reason: 'grace has only 30' }")
    for (const name of ['north', 'south', 'east']) expect(output).toContain(`${name}: ada 20, grace 80, total 107`)
  })

  it('demo --stay: all checks pass, the printed commands work, and Ctrl-C stops it cleanly', async () => {
    const demo = spawn(process.execPath, [programPath('demo/main.js'), '--stay'], { stdio: ['ignore', 'pipe', 'pipe'] })
    const exit = once(demo, 'exit')
    let output = ''
    demo.stderr.setEncoding('utf8').on('data', (text: string) => { output += text })
    try {
      for await (const line of createInterface({ input: demo.stdout })) {
        output += `${line}\n`
        if (line.startsWith('Add a node')) break
      }
      expect(output).toContain('All checks passed')
      const commands = /Try these commands in another terminal:\n\n([^]*)\n\nAdd a node/.exec(output)?.[1] ?? ''
      const { stdout } = await promisify(execFile)('sh', ['-e', '-c', commands], { timeout: 60_000 })
      expect(stdout).toContain('green')
      demo.stdout.resume()
      demo.kill('SIGINT')
      expect(await exit).toEqual([0, null])
      expect(existsSync(/data in (\S+?),/.exec(output)?.[1] ?? '')).toBe(false)
    } catch (error) {
      throw new Error(`The demo printed:\n${output}`, { cause: error })
    } finally {
      demo.kill('SIGKILL')
    }
  })
})
