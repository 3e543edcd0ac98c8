import { describe, expect, it } from 'vitest'
import { node, start, useGatewayProcesses, wait } from '../../gateway/gateway-processes.js'

useGatewayProcesses()

describe('raftmesh start --http', () => {
  it('judges bodies just under and far over each limit with a heap of 160 MiB, and stays healthy', async () => {
    const { found: url } = await start([...node, '--http', '127.0.0.1:0', '--no-secret'], /"url":"(http:[^"]+)"/, ['--max-old-space-size=160'])
    await expect.poll(async () => (await fetch(`${url}/ready`)).status, wait).toBe(200)
    const list = (item: string, count: number): string => `[${`${item},`.repeat(count - 1)}${item}]`
    const long = (unit: string): string => JSON.stringify(unit.repeat(Math.floor(8_000_000 / unit.length)))
    const limits = '{"is":0,"not":1,"above":0,"below":1}'
    const comparison = `{"key":"k","version":${limits},"createRevision":${limits},"modRevision":${limits},"lease":${limits}}`
    const sets = list('{"type":"set","key":"k","value":"","lease":0}', 10_000)
    const job = '"delivery":"at-most-once"'
    const cases: Array<[request: string, body: string, status: number]> = [
      ['POST /v1/txn', `{"compare":${list('{"key":"k","exists":false}', 10_000)},"then":${sets},"else":${sets}}`, 200],
      ['POST /v1/txn', `{"compare":${list(comparison, 625)}}`, 200],
      ['POST /v1/txn', `{"then":${list('{"type":"get","key":"k"}', 10_001)}}`, 413],
      ['POST /v1/txn', `{"compare":${list('{"a":0}', 10_000)},"then":${list('{}', 10_000)},"else":${list('{}', 10_000)}}`, 400],
      ['POST /v1/txn', `{"then":${list('{}', 2_700_000)}}`, 413],
      ['POST /v1/txn', `{"then":${list(list('{}', 2_000), 1_300)}}`, 413],
      ['POST /v1/txn', `{"then":${list(list('{}', 33), 10_000)}}`, 400],
      ['POST /v1/txn', `${'['.repeat(4_000_000)}${']'.repeat(4_000_000)}`, 413],
      ['POST /v1/txn', `${'['.repeat(8)}${']'.repeat(8)}`, 400],
      ['POST /v1/txn', `{${Array.from({ length: 600_000 }, (_, i) => `"${i}":0`).join()}}`, 413],
      ['POST /v1/txn', `{${long('name')}:0}`, 400],
      ['POST /v1/txn', `{"then":[{"type":"get","keyBase64":${long('AAA=')}}]}`, 400],
      ['POST /v1/txn', `{"then":[{"type":"get","keyBase64":${long('YWFh')}}]}`, 413],
      ['POST /v1/txn', `{}${' '.repeat((8 << 20) - 2)}`, 200],
      ['POST /v1/queues/q/ack', `{"token":1,"items":${list('0', 4_000_000)}}`, 413],
      ['POST /v1/queues/q/ack', `{"token":1,"items":${list('0', 997)}}`, 400],
      ['POST /v1/locks/l', `{"ttl":${long('1')}}`, 400],
      ['POST /v1/locks/l', `{"ttl":${long('1s ')}}`, 400],
      ['PUT /v1/cron/c', `{${job},"schedule":${long('1,')}}`, 413],
      ['PUT /v1/cron/c', `{${job},"schedule":{"at":${long('2')}}}`, 400],
      ['PUT /v1/cron/c', `{${job},"schedule":"* * * * *","timeZone":${long('a/')}}`, 413],
      ['PUT /v1/cron/c', `{${job},"schedule":"${'1,'.repeat(32_000)}1 * * * *"}`, 200],
      ['POST /v1/session', list('{}', 666), 400]
    ]
    for (const [request, body, status] of cases) {
      const [method, path] = request.split(' ')
      const signal = AbortSignal.timeout(wait.timeout)
      const [response, health] = await Promise.all([fetch(`${url}${path}`, { method, body, signal }), fetch(`${url}/health`, { signal })])
      const text = await response.text()
      expect([response.status, health.status], `${request} ${body.slice(0, 60)}: ${text.slice(0, 200)}`).toEqual([status, 200])
      expect(response.ok ? 0 : text.length, request).toBeLessThan(2_000)
    }
  })
})
