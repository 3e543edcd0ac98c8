import { writeFile } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { execute, parseCommand } from '../../../src/cli/args.js'
import { UsageError } from '../../../src/cli/usage-error.js'
import { APP, expected, LIST, SECRET, useFixtures } from '../../recovery/offline/format-1.js'
import type { Parsed } from '../../../src/cli/command.js'

const fixtures = useFixtures()

async function migrate (dataDir: string, ...argv: string[]): Promise<{ code: number, out: string, err: string }> {
  const printed = { out: '', err: '' }
  const output = { out: (line: string) => { printed.out += `${line}\n` }, err: (line: string) => { printed.err += `${line}\n` } }
  const parsed = parseCommand(['migrate', '--data', dataDir, ...argv], {}) as Parsed
  return { code: await execute(parsed, { signal: new AbortController().signal, output }), ...printed }
}

async function file (name: string, content: string | Buffer): Promise<string> {
  await writeFile(fixtures.path(name), content, { mode: 0o600 })
  return fixtures.path(name)
}

describe('raftmesh migrate', () => {
  it('reports, keeps with progress, and prints the command that works on the other nodes', async () => {
    const [a, c] = [await fixtures.copy('a'), await fixtures.copy('c')]
    const keyFile = ['--key-file', await file('key', expected.key)]
    const shown = await migrate(a, ...keyFile)
    expect(shown).toMatchObject({ code: 0, out: expect.stringMatching(`last index +${expected.three.app.lastIndex}\n`) as string })

    const report = await file('c.json', (await migrate(c, '--json', ...keyFile)).out)
    const kept = await migrate(a, '--keep', APP, '--keep', SECRET, '--report', report, ...keyFile)
    expect(kept.err).toContain(`${SECRET}: converting the log\n`)
    expect(kept.out).toContain(`Not migrated yet: ${LIST}`)

    const follow = [...kept.out.matchAll(/--follow \S+ --cluster \S+/g)].flatMap(([text]) => text.split(' '))
    expect(JSON.parse((await migrate(c, ...follow, '--json')).out)).toMatchObject({
      followed: { [APP]: follow[3], [SECRET]: follow[7] }, waiting: [LIST]
    })
  })

  it('exits with 1 if a namespace cannot be read, and says so beside the JSON', async () => {
    expect(await migrate(await fixtures.copy('c'), '--json')).toMatchObject({ code: 1, err: expect.stringContaining('--key-file') as string })
  })

  it('reads a report with a byte order mark, CRLF or UTF-16', async () => {
    const dataDir = await fixtures.copy('c')
    const text = `${JSON.stringify(await fixtures.report('a'), null, 2)}\n`.replaceAll('\n', '\r\n')
    const marked = `\ufeff${text}`
    for (const bytes of [Buffer.from(text), Buffer.from(marked), Buffer.from(marked, 'utf16le'), Buffer.from(marked, 'utf16le').swap16()]) {
      await expect(migrate(dataDir, '--keep', APP, '--report', await file('a.json', bytes)))
        .rejects.toThrow(`index ${expected.three.app.lastIndex}. Keep it on that node`)
    }
  })

  it('says what is wrong with a file that is no report', async () => {
    const dataDir = await fixtures.copy('a')
    const whole = JSON.stringify(await fixtures.report('c'))
    for (const [content, message] of [
      ['', 'is empty'],
      [(await migrate(dataDir)).out, 'was made without --json'],
      [whole.slice(0, -10), 'is not JSON'],
      [whole.replace(/"lastIndex":(\d+)/, '"lastIndex":"$1"'), 'namespaces.0.group.lastIndex']
    ]) await expect(migrate(dataDir, '--keep', APP, '--report', await file('report', content))).rejects.toThrow(message)
    await expect(migrate(dataDir, '--keep', APP, '--report', fixtures.path('none'))).rejects.toThrow('Cannot read the report')
  })

  it.each([['--follow', APP], ['--cluster', 'ab'], ['--report', 'file'], ['--machine', 'own']])('refuses %s alone', async (...argv) => {
    await expect(migrate(fixtures.path('none'), ...argv)).rejects.toThrow(UsageError)
  })
})
