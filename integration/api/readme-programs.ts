import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect } from 'vitest'
import { withKind } from '../../test/docs/either-kind.js'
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

/** Runs the two commands of the README in a directory that has raftmesh installed. Checks that they share the work, and end at Ctrl-C. */
export async function checkReadme (directory: string): Promise<void> {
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
  for (const { child } of programs) child.kill('SIGINT')
  expect(await Promise.all(closed)).toEqual([[0, null], [0, null]])

  const printed = await Promise.all(programs.map(async ({ until }) => (await until(/[^]*/))[0]))
  const shipped = [...printed.join('').matchAll(/ships order (\d+) of (.+)/g)]
  expect(shipped.length).toBeGreaterThanOrEqual(4)
  const [sequences, ticks] = [shipped.map(([, sequence]) => sequence), shipped.map(([, , tick]) => tick)]
  expect(sequences, 'no order is shipped twice').toEqual([...new Set(sequences)])
  expect(ticks, 'no tick places two orders').toEqual([...new Set(ticks)])
}

/** Runs the quick start in a directory that has raftmesh installed, and checks what its page says about it. */
export async function checkQuickStart (directory: string, kind: Kind = 'createNode'): Promise<void> {
  const section = await readFile(new URL('../../docs/guide/quick-start.md', import.meta.url), 'utf8')
  await writeFile(join(directory, 'app.mjs'), withKind(firstProgram(section), kind))
  const lines = section.match(/^node app\.mjs .*$/mg) ?? []
  expect(lines).toHaveLength(3)

  const first = start(directory, lines[0] as string)
  const [, address = ''] = await first.until(/others join with: (\S+)/)
  const others = lines.slice(1).map(line => start(directory, line.replace('ADDRESS', address)))
  // The last one to write sees all three keys if there is only one group. The code of a warning is in brackets too, but starts no line.
  const seen = await Promise.all([first, ...others].map(async ({ until }) => (await until(/^\[[^]*?\]/m))[0]))
  expect(Math.max(...seen.map(keys => keys.match(/seen\//g)?.length ?? 0))).toBe(3)

  others[1]?.child.kill('SIGKILL')
  await others[1]?.exit
  const [, another = ''] = await (others[0] as Program).until(/others join with: (\S+)/)
  const again = start(directory, (lines[2] as string).replace('ADDRESS', another))
  await again.until(/(seen\/[^]*){3}\]/)

  // These have printed their output, so they already handle the signal.
  const settled = [first, others[0] as Program]
  for (const { child } of settled) child.kill('SIGINT')
  for (const { exit } of settled) expect(await exit).toEqual([0, null])
}
