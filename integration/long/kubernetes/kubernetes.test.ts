/** Applies the shipped manifests to the real API server and controllers of Kubernetes. A stand-in for the kubelet runs the pods as processes. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { builtCheckout, hasCheckout, LAST_RELEASE } from '../../../test/compatibility/old-version.js'
import { programPath } from '../../../test/support/program.js'
import { absent } from '../../faults/probe.js'
import { canDiscoverPods } from './prometheus.js'
import type { Outcome, SetName } from './deployment.js'
import type { FactsOf, StoryName } from './stories.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const NAMESPACES = ['--user', '--map-root-user', '--net', '--mount', '--pid', '--mount-proc', '--kill-child', '--']

async function whyMissing (): Promise<string | undefined> {
  const programs = await absent(['etcd', 'kube-apiserver', 'kube-controller-manager', 'kubectl', 'unshare', 'nsenter', 'setpriv', 'ip', 'mount', 'hostname'])
  if (programs.length > 0) return `${programs.join(', ')} not found. See the tools in docs/internals/testing.md`
  const { status, stderr } = spawnSync('unshare', [...NAMESPACES, 'ip', 'link', 'add', 'pods', 'type', 'bridge'], { encoding: 'utf8' })
  return status === 0 ? undefined : `no user namespaces with a network: ${stderr.trim()}`
}

/** Runs a story, in which every rollout must end. Checks that no write is lost, that the lock has one holder, and that pods stop in order. */
async function run<Name extends StoryName> (story: Name, set: SetName, earlier?: string): Promise<Outcome & { facts: FactsOf<Name> }> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-kubernetes-'))
  let timeline = ''
  const running = promisify(execFile)('unshare', [
    ...NAMESPACES, process.execPath, programPath('integration/long/kubernetes/story-process.js'), story, set, root, directory,
    ...earlier === undefined ? [] : [earlier]
  ], { maxBuffer: Infinity })
  running.child.stderr?.on('data', (text: string) => { timeline += text })
  onTestFinished(async ({ task }) => {
    running.child.kill('SIGKILL')
    if (task.result?.state !== 'fail') {
      await rm(directory, { recursive: true, force: true })
      return
    }
    await writeFile(join(directory, 'timeline.log'), timeline)
    console.error(`${timeline}\nThe logs of the pods are in ${directory}`)
  })
  const outcome = JSON.parse((await running).stdout) as Outcome & { facts: FactsOf<Name> }
  console.warn([...outcome.steps, outcome.facts].map(figures => JSON.stringify(figures)).join('\n'))
  const { lostWrites, overlaps, warnings } = outcome
  expect({ lostWrites, overlaps, warnings }).toEqual({ lostWrites: [], overlaps: [], warnings: [] })
  return outcome
}

/** Also checks that a replica was ready at all times, and that a majority ran. Returns the facts of the story. */
async function runWithoutOutage<Name extends StoryName> (story: Name, set: SetName, earlier?: string): Promise<FactsOf<Name>> {
  const { steps, facts } = await run(story, set, earlier)
  expect(steps.filter(({ fewestReady, fewestRunning }) => fewestReady < 1 || fewestRunning < 2)).toEqual([])
  return facts
}

const missing = await whyMissing()

describe.skipIf(missing !== undefined)(`the manifests under Kubernetes${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  describe.each([['an application', 'shop'], ['standalone nodes', 'raftmesh']] as const)('%s', (_, set) => {
    it('the pods of the last release are replaced, and their successors open the same volumes', async ({ skip }) => {
      if (!await hasCheckout(LAST_RELEASE)) skip(`this clone lacks the commit ${LAST_RELEASE}`)
      const { refusal, before, after, openedByFsGroup } = await runWithoutOutage('upgrade', set, await builtCheckout(LAST_RELEASE))
      expect(refusal).toBe('')
      expect(openedByFsGroup).toEqual([`${set}-1`])
      expect(after).toEqual(before)
    })

    it('Prometheus scrapes every pod, also one that is not ready, and the alerts fit its labels', async ({ skip }) => {
      if (!canDiscoverPods()) skip('no Prometheus that discovers pods. See PROMETHEUS_BIN in docs/internals/testing.md')
      const pods = [0, 1, 2].map(ordinal => `default/${set}-${ordinal}`)
      const targets = pods.map(pod => `raftmesh default/${set} ${pod}`)
      expect((await run('scrape', set)).facts).toEqual({ targets, withoutLeader: pods[0], down: pods.slice(1) })
    })

    it('a crashed pod can be evicted, and the others stay ready and cannot', async () => {
      expect(await runWithoutOutage('crash', set)).toEqual({ readyPods: 2, evictsHealthy: false, evictsBroken: true })
    })

    it('an update that begins while a pod is down waits for that pod', async () => {
      expect(await runWithoutOutage('updateWhileDown', set)).toEqual({ keepsRunning: true })
    })

    it('two pods that are deleted together stop one after the other', async () => { await runWithoutOutage('deleteTwo', set) })

    it('pods that all stop do not wait for each other, and come back with their data', async () => {
      // The hooks would wait for 240 s.
      expect((await run('stopAll', set)).facts.stopSeconds).toBeLessThan(120)
    })
  })

  it('a version that crashes after 25 s reaches one pod, and is rolled back', async () => {
    expect(await runWithoutOutage('badVersion', 'shop')).toEqual({ reached: ['shop-2'] })
  })

  it('an optional namespace is added, rolled back from every step, dropped, and added again with its data', async () => {
    expect(await runWithoutOutage('newNamespace', 'shop')).toEqual({ letter: 'kept' })
  })

  it('a namespace in the mode auto is added, rolled back and added again, and a pod that stalls names the option', async () => {
    expect(await runWithoutOutage('autoNamespace', 'raftmesh')).toEqual({ advice: expect.stringContaining('--optional /raft/mail') as string, letter: 'kept' })
  })

  it('with OnDelete, only the script of the manual replaces the pods', async () => {
    expect(await runWithoutOutage('onDelete', 'raftmesh')).toEqual({ replacedByApply: 0 })
  })
})
