/** Runs examples/main-uses as a user does, and kills a leader. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createNode, generateEncryptionKey } from '../../src/index.js'
import { root } from './linked-project.js'

const MEMBER = /^(\w) has pid (\d+) and listens on (\S+)$/mg
const ORDER = /^client sets (order\/(\d+)) and gets (.*)$/mg
const REPORT = /^(\w) reports \d+ orders at (\S+)$/mg
const INVOICE = /^(\w) writes invoice (\d+) with token (\d+)$/mg

interface Example {
  /** Returns the groups of each printed line that matches. */
  readonly lines: (pattern: RegExp) => string[][]
  /** Resolves when the condition holds after some output. Rejects if the example ends before. */
  readonly until: (condition: () => boolean) => Promise<void>
  /** Sends SIGINT, and resolves with the exit code when all processes have ended. */
  readonly stop: () => Promise<unknown>
}

function startExample (directory: string, key: string): Example {
  // A process group of its own, so that a failed test can end the members too.
  const child = spawn(process.execPath, [join(root, 'dist/examples/main.js'), 'main-uses'], {
    stdio: ['ignore', 'pipe', 'pipe'], detached: true, env: { ...process.env, KEY: key, TMPDIR: directory }
  })
  let output = ''
  let errors = ''
  let isRunning = true
  child.stdout.setEncoding('utf8').on('data', (text: string) => { output += text })
  child.stderr.setEncoding('utf8').on('data', (text: string) => { errors += text })
  const closed = once(child, 'close').finally(() => { isRunning = false })
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.error(`The example printed:\n${output}${errors}`)
    if (isRunning) process.kill(-(child.pid as number), 'SIGKILL')
    await closed
  })
  return {
    lines: pattern => [...output.matchAll(pattern)].map(([, ...groups]) => groups),
    until: async condition => {
      while (!condition()) {
        if (!isRunning) throw new Error('The example has ended')
        await Promise.race([once(child.stdout, 'data'), closed])
      }
    },
    stop: async () => {
      child.kill('SIGINT')
      return (await closed)[0]
    }
  }
}

it.each(['/raft/orders', '/raft/jobs'])('the client, the cron job and the lock go on when the leader of %s is killed', async namespace => {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-test-'))
  onTestFinished(async () => { await rm(directory, { recursive: true, force: true }) })
  const encryptionKey = generateEncryptionKey()
  const { lines, until, stop } = startExample(directory, encryptionKey)
  await until(() => [ORDER, REPORT].every(pattern => lines(pattern).length >= 3) && new Set(lines(INVOICE).map(([name]) => name)).size === 3)

  const members = lines(MEMBER).map(([name, pid, address]) => ({ name, pid: Number(pid), address }))
  await using node = await createNode({ bootstrap: members.map(({ address }) => address) })
  const group = node.client(namespace, { encryptionKey })
  // All three must vote before one may die. A busy machine can also cause an election.
  let leader: string | undefined
  await expect.poll(async () => {
    const status = await group.members()
    leader = status.leader?.toString()
    return leader !== undefined && status.members.filter(({ voter }) => voter).length
  }, { timeout: 60_000 }).toBe(3)
  const killed = members.find(({ address }) => address.endsWith(`/${leader}`)) ?? expect.fail(`No member has the peer id ${leader}`)
  process.kill(killed.pid, 'SIGKILL')

  // Lines from before the kill may still be on their way, so one new line would prove nothing.
  const survivors = members.filter(member => member !== killed).map(({ name }) => name)
  const [orders, reports, invoices] = [ORDER, REPORT, INVOICE].map(pattern => lines(pattern).length)
  await until(() => lines(ORDER).length >= orders + 3 && lines(REPORT).length >= reports + 3)
  await until(() => survivors.every(survivor => lines(INVOICE).slice(invoices).filter(([name]) => name === survivor).length >= 2))

  const reader = node.client('/raft/orders', { encryptionKey })
  for (const [key, number] of lines(ORDER)) expect(await reader.getText(key), 'an acknowledged write').toBe(`${number} kg of tea`)
  expect(await reader.keys({ prefix: 'last-invoice' }), 'the namespaces have separate keys').toEqual([])
  await node.stop()

  expect(await stop()).toBe(0)
  expect(await readdir(directory)).toEqual([])

  for (const [, number, value] of lines(ORDER)) expect(value, 'a read behind a barrier').toBe(`${number} kg of tea`)
  const ticks = lines(REPORT).map(([, tick]) => tick)
  expect(ticks, 'no tick runs twice').toEqual([...new Set(ticks)])
  // Two holders at once would read the same last number.
  const written = lines(INVOICE).map(([, number, token]) => ({ number: Number(number), token: Number(token) })).sort((a, b) => a.token - b.token)
  for (const [i, { number, token }] of written.slice(1).entries()) {
    expect(token, 'each holder has a new token').toBeGreaterThan(written[i].token)
    expect(number, 'invoice numbers rise with the tokens').toBeGreaterThan(written[i].number)
  }
})

it('the example has about a hundred lines', async () => {
  const folder = join(root, 'examples/main-uses')
  const texts = await Promise.all((await readdir(folder)).map(async name => await readFile(join(folder, name), 'utf8')))
  expect(texts.join('').split('\n').length).toBeLessThanOrEqual(110)
})
