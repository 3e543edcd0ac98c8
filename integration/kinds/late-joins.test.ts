/** A program joins namespaces while it serves. */
import ts from 'typescript'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { blocksOf } from '../../test/docs/page-files.js'
import { page } from '../../test/docs/tables.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Cluster } from '../../src/index.js'

/** Runs the program of the guide. */
async function joinTenants (node: AnyNode): Promise<Cluster[]> {
  const [code] = blocksOf(page('guide/many-namespaces.md'))
  const module = ts.transpile(`export default async node => {\n${code}\nreturn clusters }`, { target: ts.ScriptTarget.ES2022 })
  const { default: run } = await import(`data:text/javascript,${encodeURIComponent(module)}`) as { default: typeof joinTenants }
  return await run(node)
}

/** Makes a probe that seems to have been this long ago. */
function probeBefore (node: AnyNode, ms: number): boolean {
  const then = systemClock.now() - ms
  const now = vi.spyOn(systemClock, 'now').mockReturnValue(then)
  try {
    return node.isReady()
  } finally {
    now.mockRestore()
  }
}

describe.each(KINDS)('a node of %s', kind => {
  it('stays ready while it joins tenants as the guide does, and when they lose their majority', async () => {
    await using nodes = await Nodes.create()
    const all: AnyNode[] = []
    for (const name of 'abc') all.push(await nodes.add(kind, name, { logger: keepingWarnings([]) }))
    for (const [i, node] of all.entries()) await (await node.join(`/raft/own-${i}`, ALONE)).set('a', '1')
    const http = await nodes.mount(all[0])
    const probes = new Set<boolean>()
    const probe = (): void => { for (const node of all) probes.add(node.isReady()) }
    probe()
    const probing = setInterval(probe, 1)
    onTestFinished(() => { clearInterval(probing) })

    // The tenants cannot form before the other nodes have joined them.
    const tenants = await joinTenants(all[0])
    probes.add((await http.call('/ready')).ok)
    const others = await Promise.all(all.slice(1).map(joinTenants))
    await Promise.all(tenants.map(async tenant => await tenant.set('a', '1')))
    await Promise.all(others.flat().map(async tenant => { await tenant.close() }))
    await vi.waitFor(() => { expect(tenants.map(tenant => tenant.leader())).toEqual(tenants.map(() => undefined)) }, WAIT)
    probes.add((await http.call('/ready')).ok)
    expect([...probes]).toEqual([true])
  })

  it('warns once if a join ends a readiness of a minute', async () => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const warnings = (): string[] => lines.filter(line => line.includes('optional: true'))
    const node = await nodes.add(kind, 'a', { logger: keepingWarnings(lines) })
    const joinAndProbe = async (name: string): Promise<void> => {
      const joining = node.join(`/raft/${name}`, ALONE)
      expect(node.isReady()).toBe(false)
      await (await joining).set('a', '1')
    }
    await joinAndProbe('first')
    expect(probeBefore(node, 30_000)).toBe(true)
    await joinAndProbe('early')

    expect(probeBefore(node, 60_000)).toBe(true)
    await node.join('/raft/optional', { ...ALONE, optional: true })
    await node.pool('/raft/pool', { directory: ALONE, replicas: 1, optional: true })
    await expect(node.join('no namespace')).rejects.toThrow()
    expect(warnings()).toEqual([])

    await joinAndProbe('late')
    expect(probeBefore(node, 60_000)).toBe(true)
    await joinAndProbe('later')
    expect(warnings()).toEqual([expect.stringContaining('joins /raft/late.')])
  })
})
