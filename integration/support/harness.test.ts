import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import { brotliCompressSync, constants } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { canSyncAlways } from '../../bench/systems/peers.js'
import { measure } from '../../bench/support/measure.js'
import { parseOptions, UsageError } from '../../bench/support/options.js'
import { randomValue } from '../../bench/support/random-value.js'
import { Mesh } from '../../test/support/mesh.js'
import { programPath } from '../../test/support/program.js'
import { percentile, table } from '../../test/support/table.js'
import { WriteStream } from '../../test/support/write-stream.js'

/** Other tests rely on it to find lost writes, so it needs a test of its own. */
describe('the write stream', () => {
  it('finds lost, changed, unexpected and unknown values, and accepts both results of a write with an unknown outcome', async () => {
    const fail = (outcome: string): Error => Object.assign(new Error(outcome), { outcome })
    const stream = new WriteStream(async key => {
      if (key === 's/0000003') throw fail('refused')
      if (key >= 's/0000004') throw fail('unknown')
    }, { prefix: 's/', concurrency: 1, limit: 6, value: n => `v${n}` })
    await stream.finished()
    expect(stream.acknowledged.map(({ key }) => key)).toEqual(['s/0000000', 's/0000001', 's/0000002'])
    expect(stream.compare([['s/0000000', 'v0'], ['s/0000001', 'v1'], ['s/0000002', 'v2'], ['s/0000004', 'v4']])).toEqual([])
    expect(stream.compare([['s/0000000', 'v0'], ['s/0000001', 'other'], ['s/0000003', 'v3'], ['s/0000005', 'x'], ['s/9', 'y']])).toEqual([
      's/0000001 was acknowledged as v1, but is other', 's/0000002 was acknowledged, but is missing',
      's/0000003 was refused, but exists', 's/0000005 = x was never written', 's/9 = y was never written'
    ])
  })

  it('waits for an acknowledged write that started after a given time', async () => {
    let open: (() => void) | undefined
    const gate = new Promise<void>(resolve => { open = resolve })
    const stream = new WriteStream(async () => { await gate }, { prefix: 's/', concurrency: 1, limit: 2 })
    const moment = performance.timeOrigin + performance.now()
    const first = stream.firstBegunAfter(moment)
    open?.()
    expect((await first).key).toBe('s/0000001')
    expect(stream.acknowledged[0]?.began).toBeLessThanOrEqual(moment)
  })
})

describe('node processes', () => {
  it('calls and waits reject with name and signal when the process is killed', async () => {
    await using mesh = await Mesh.create()
    const node = await mesh.start('a')
    const waiting = expect(node.until('what never comes', () => false)).rejects.toThrow(/a: wait for what never comes failed.*SIGKILL/)
    await node.kill('SIGKILL')
    await waiting
    await expect(node.call('namespaces', null)).rejects.toThrow(/a: namespaces failed.*SIGKILL/)
  })

  it('errors keep their names between processes', async () => {
    await using mesh = await Mesh.create()
    const node = await mesh.start('a')
    await expect(node.call('join', { namespace: 'bad' })).rejects.toMatchObject({ name: 'InvalidNamespaceError', outcome: 'refused' })
  })

  it('child processes end with their parent, even if it is killed', async () => {
    const demo = spawn(process.execPath, [programPath('demo/main.js')], { stdio: ['ignore', 'pipe', 'inherit'] })
    const pids: number[] = []
    let directory = ''
    for await (const line of createInterface({ input: demo.stdout })) {
      directory = /data in (\S+?),/.exec(line)?.[1] ?? directory
      const pid = /process (\d+) listens/.exec(line)?.[1]
      if (pid !== undefined && pids.push(Number(pid)) === 3) break
    }
    demo.kill('SIGKILL')
    if (demo.signalCode === null) await once(demo, 'exit')
    expect(pids).toHaveLength(3)
    const alive = (): number[] => pids.filter(pid => {
      try {
        return process.kill(pid, 0)
      } catch {
        return false
      }
    })
    await expect.poll(alive, { timeout: 10_000 }).toEqual([])
    await rm(directory, { recursive: true, force: true })
  })
})

describe('the benchmark', () => {
  it('runs a fixed number of operations at a time, and measures their latency', async () => {
    let running = 0
    let most = 0
    const result = await measure(async n => {
      most = Math.max(most, ++running)
      await new Promise(resolve => setTimeout(resolve, 5))
      running--
      if (n % 10 === 9) throw new TypeError('one in ten')
    }, { concurrency: 4, warmupMs: 20, measureMs: 200 })
    expect(most).toBe(4)
    expect(result.operations).toBeGreaterThan(0)
    expect(result.perSecond).toBeCloseTo(result.operations / 0.2)
    expect(result.p50).toBeGreaterThanOrEqual(4)
    expect(result.p99).toBeGreaterThanOrEqual(result.p50)
    expect(Object.keys(result.errors)).toEqual(['TypeError: one in ten'])
  })

  it('counts the latency at a fixed rate from the planned start, so that a stall shows in the requests behind it', async () => {
    const began: number[] = []
    const first = performance.now()
    const result = await measure(async n => {
      began.push(performance.now() - first)
      if (n === 0) await new Promise(resolve => setTimeout(resolve, 150))
    }, { concurrency: 1, warmupMs: 0, measureMs: 195, rate: 100 })
    expect(result.operations).toBe(20)
    expect(began.filter((time, n) => time < n * 10)).toEqual([])
    // Only the first request was slow, but most of the others had to wait for it.
    expect(result.p50).toBeGreaterThanOrEqual(40)
  })

  it('parses its options, and refuses unknown ones', () => {
    expect(parseOptions(['--seconds', '2', '--concurrency', '1,8', '--only', 'reads', '--peers', 'none'])).toMatchObject({ seconds: 2, concurrency: [1, 8], parts: ['reads'], peers: [] })
    expect(parseOptions([])).toMatchObject({ concurrency: [1, 16, 64, 256, 1_024], parts: ['callers', 'writes', 'reads', 'failover', 'round-trips'], valueBytes: 256 })
    expect(parseOptions(['--only', 'groups', '--groups', '5,50', '--peers', 'nats'])).toMatchObject({ parts: ['groups'], groups: [5, 50], peers: [], nats: true })
    expect(parseOptions(['--only', 'queues', '--only', 'locks', '--peers', 'bullmq'])).toMatchObject({ parts: ['locks', 'queues'], peers: [], bullmq: true })
    for (const bad of [['--seconds', '0'], ['--concurrency', '1,x'], ['--only', 'naps'], ['--peers', 'zookeeper'], ['--nonsense'], ['extra']]) {
      expect(() => parseOptions(bad), bad.join(' ')).toThrow(UsageError)
    }
  })

  it('compares with raftmesh without a key only if it has --key', () => {
    expect(parseOptions([])).toMatchObject({ key: false, plain: false })
    expect(parseOptions(['--key'])).toMatchObject({ key: true, plain: true })
    expect(parseOptions(['--key', '--peers', 'etcd'])).toMatchObject({ key: true, plain: false })
    expect(() => parseOptions(['--peers', 'plain'])).toThrow('--peers plain needs --key')
  })

  it.each(['namespaces', 'pool', 'planner', 'distance', 'mesh'])('refuses --key for the part %s', part => {
    expect(() => parseOptions(['--key', '--only', 'locks', '--only', part])).toThrow(`--key does not work with --only ${part}`)
  })

  it.each([16, 256, 100_000])('has values of %i bytes that cannot be compressed together', bytes => {
    const count = Math.ceil(500_000 / bytes)
    const all = Buffer.concat(Array.from({ length: count }, () => randomValue(bytes)))
    expect(all).toHaveLength(count * bytes)
    expect(brotliCompressSync(all, { params: { [constants.BROTLI_PARAM_QUALITY]: 4 } }).length).toBeGreaterThanOrEqual(all.length)
  })

  it('takes only a nats-server that can sync each write', () => {
    expect(['2.9.10', '2.10.0', '2.15.3', '3.0.0'].map(canSyncAlways)).toEqual([false, true, true, true])
  })

  it('aligns the columns of tables, and computes nearest-rank percentiles', () => {
    expect(table(['', 'n'], [['a', '1'], ['long', '1,000']])).toBe('          n\n────  ─────\na         1\nlong  1,000')
    expect([percentile([1, 2, 3, 4], 0.5), percentile([1, 2, 3, 4], 0.99), percentile([], 0.5)]).toEqual([2, 4, NaN])
  })
})
