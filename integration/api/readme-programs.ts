import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect } from 'vitest'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { withKind } from '../../test/docs/either-kind.js'
import { blocksOf } from '../../test/docs/page-files.js'
import type { Kind } from '../../test/docs/either-kind.js'
import type { ChildProcess } from 'node:child_process'

const running: ChildProcess[] = []

export async function readme (): Promise<string> { return await readFile(new URL('../../README.md', import.meta.url), 'utf8') }

/** Returns the first block of JavaScript in a Markdown text. */
export const firstProgram = (markdown: string): string => /^```js\n([^]*?)^```$/m.exec(markdown)?.[1] ?? ''

interface Program { readonly child: ChildProcess, readonly exit: Promise<unknown[]>, readonly until: (what: RegExp) => Promise<RegExpExecArray> }

/** Starts a shell command of the manual. `execPath`: the program that runs Node, for example in another network namespace. */
export function start (directory: string, line: string, execPath = process.execPath): Program {
  const [command, ...args] = line.split(/\s+/)
  expect(command).toBe('node')
  const child = spawn(execPath, args, { cwd: directory, stdio: ['ignore', 'pipe', 'pipe'] })
  running.push(child)
  const exit = once(child, 'exit')
  const looks = new Set<() => void>()
  let printed = ''
  for (const stream of [child.stdout, child.stderr]) {
    createInterface({ input: stream }).on('line', text => {
      printed += `${text}\n`
      for (const look of [...looks]) look()
    })
  }
  const until: Program['until'] = async what => await new Promise((resolve, reject) => {
    const look = (): void => {
      const found = what.exec(printed)
      if (found === null) return
      looks.delete(look)
      resolve(found)
    }
    looks.add(look)
    look()
    exit.then(() => { reject(new Error(`"${line}" ended before ${what.source}: ${printed}`)) }, reject)
  })
  return { child, exit, until }
}

/** Kills the programs of {@link start} that still run. */
export async function killPrograms (): Promise<void> {
  await Promise.all(running.splice(0).map(async child => {
    if (child.exitCode !== null || child.signalCode !== null) return
    const exit = once(child, 'exit')
    child.kill('SIGKILL')
    await exit
  }))
}

/** Runs the two commands of the README in a directory that has raftmesh installed. Checks that they share the work, and end at a signal. */
export async function checkReadme (directory: string, signal: NodeJS.Signals = 'SIGINT'): Promise<void> {
  const page = await readme()
  await writeFile(join(directory, 'app.mjs'), firstProgram(page))
  const commands = [...page.matchAll(/^(node app\.mjs \w+) (127\.0\.0\.1:\d+)(.*)$/mg)]
  expect(commands).toHaveLength(2)

  // Each process listens on a free port, which replaces the README's port in later commands.
  const addresses = new Map<string, string>()
  const programs: Program[] = []
  for (const [, command, address = '', others = ''] of commands) {
    const bootstrap = others.replaceAll(/\S+/g, other => addresses.get(other) ?? expect.fail(`No earlier command listens on ${other}`))
    const program = start(directory, `${command} 127.0.0.1:0${bootstrap}`)
    const [, port] = await program.until(/listens on \S+\/tcp\/(\d+)/)
    addresses.set(address, `127.0.0.1:${port}`)
    programs.push(program)
  }
  await Promise.all(programs.map(async ({ until }) => await until(/ships order[^]*ships order/)))

  // Unlike `exit`, `close` comes after the last output.
  const closed = programs.map(async ({ child }) => await once(child, 'close'))
  for (const { child } of programs) child.kill(signal)
  expect(await Promise.all(closed)).toEqual([[0, null], [0, null]])

  const printed = await Promise.all(programs.map(async ({ until }) => (await until(/[^]*/))[0]))
  const shipped = [...printed.join('').matchAll(/ships order (\d+) of (.+)/g)]
  expect(shipped.length).toBeGreaterThanOrEqual(4)
  const [sequences, ticks] = [shipped.map(([, sequence]) => sequence), shipped.map(([, , tick]) => tick)]
  expect(sequences, 'no order is shipped twice').toEqual([...new Set(sequences)])
  expect(ticks, 'no tick places two orders').toEqual([...new Set(ticks)])
}

/** Replaces the ports 3001 to 3003 and 4001 to 4003 in a page by ports above `first`. */
export function withPorts (page: string, first: number): string {
  return page.replaceAll(/\b([34])00([123])\b/g, (_, use: string, last: string) => String(first + 3 * Number(use) + Number(last)))
}

/** Runs the client of the quick start, and checks that it prints what it has written, and exits. */
export async function checkClient (directory: string): Promise<void> {
  const client = start(directory, 'node client.mjs')
  expect(await once(client.child, 'close')).toEqual([0, null])
  await client.until(/^closed on Sunday$/m)
}

/** Runs the quick start in a directory that has raftmesh installed, and checks what its page says about it. Its ports are above `first`. */
export async function checkQuickStart (directory: string, kind: Kind = 'createNode', first?: number): Promise<void> {
  const page = withPorts(await readFile(new URL('../../docs/guide/quick-start.md', import.meta.url), 'utf8'), first ?? await findFreePorts())
  const [app, client] = blocksOf(withKind(page, kind))
  await writeFile(join(directory, 'app.mjs'), app)
  await writeFile(join(directory, 'client.mjs'), client)
  const lines = [...page.match(/^node app\.mjs .*$/mg) ?? []]
  expect(lines).toHaveLength(3)

  const programs = lines.map(line => start(directory, line))
  // The last one to write sees all three keys if there is only one group. The code of a warning is in brackets too, but starts no line.
  const seen = await Promise.all(programs.map(async ({ until }) => (await until(/^\[[^]*?\]/m))[0]))
  expect(Math.max(...seen.map(keys => keys.match(/started\//g)?.length ?? 0))).toBe(3)

  programs[2].child.kill('SIGKILL')
  await once(programs[2].child, 'close')
  programs[2] = start(directory, lines[2])
  await programs[2].until(/(started\/[^]*){3}\]/)
  await checkClient(directory)

  for (const [i, { child }] of programs.entries()) child.kill(i === 0 ? 'SIGINT' : 'SIGTERM')
  for (const { exit } of programs) expect(await exit).toEqual([0, null])
}
