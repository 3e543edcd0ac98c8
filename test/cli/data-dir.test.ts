import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkOwner } from '../../src/cli/data-dir.js'
import { errorText, table } from '../../src/cli/output.js'

let directory: string
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-cli-')) })
afterEach(async () => { await rm(directory, { recursive: true, force: true }) })

describe('the default data directory', () => {
  it.skipIf(process.getuid === undefined)('is refused if it belongs to another user', async () => {
    await checkOwner(directory)
    await checkOwner(join(directory, 'missing'))
    const user = vi.spyOn(process, 'getuid').mockReturnValue(process.getuid!() + 1)
    try {
      await expect(checkOwner(directory)).rejects.toThrow(`--data ${directory}`)
    } finally {
      user.mockRestore()
    }
  })
})

describe('output', () => {
  it('aligns columns', () => {
    expect(table([['A', 'LONG'], ['aaa', 'b']])).toEqual(['A     LONG', 'aaa   b'])
    expect(table([])).toEqual([])
  })

  it('prints a cause only once', () => {
    expect(errorText(new Error('no', { cause: new Error('why') }))).toBe('no (why)')
    expect(errorText(new Error('no: why', { cause: new Error('why') }))).toBe('no: why')
    expect(errorText('plain')).toBe('plain')
  })
})
