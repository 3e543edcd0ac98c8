import { execFile } from 'node:child_process'
import { chmodSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { edit, retag } from './images.js'
import { awaitSeries, startPrometheus } from './prometheus.js'
import { until } from './timeline.js'
import type { Deployment } from './deployment.js'

/** Returns the manifest with another image. The shop may then found only the namespaces in `found`. */
function version ({ name, manifest }: Deployment, tag: string, found = ''): string {
  const text = retag(manifest, tag)
  return name === 'shop' ? edit(text, 'FOUND, value: /raft/shop', `FOUND, value: "${found}"`) : text
}

/** Removes the pause between two pods. That shortens a story, and gives the nodes less time. */
const hurried = (manifest: string): string => edit(manifest, 'minReadySeconds: 30', 'minReadySeconds: 0')

async function rollOut (set: Deployment, step: string, manifest: string): Promise<void> {
  await set.step(step, async () => {
    await set.apply(manifest)
    await set.rolledOut()
  })
}

async function rollBack (set: Deployment, step: string): Promise<void> {
  await set.step(step, async () => {
    await set.undo()
    await set.rolledOut()
  })
}

async function breakPod (set: Deployment, ordinal: number): Promise<void> {
  set.pod(ordinal).break()
  await until('the Services have dropped the broken pod', () => set.readyCount < 3)
}

/** Describes the volume of each pod. A node that had begun anew would have another `LOCK` file. */
function volumesOf (set: Deployment): object[] {
  return [0, 1, 2].map(ordinal => {
    const { runAsUser, runAsGroup, fsGroup } = set.pod(ordinal).pod.spec.securityContext
    const data = join(set.pod(ordinal).volume('data'), 'data')
    return { runAsUser, runAsGroup, fsGroup, mode: (statSync(data).mode & 0o777).toString(8), lock: statSync(join(data, 'LOCK')).birthtimeMs }
  })
}

export const STORIES = {
  /** Begins with the manifest and the images of an earlier release. */
  async upgrade (set: Deployment) {
    await set.step('the earlier release serves, and the namespace becomes restricted', async () => { await set.restrict() })
    const refusal = await set.refusalOf(set.pod(0).pod.spec)
    const before = volumesOf(set)
    // The next mount opens all files of this volume to the group.
    chmodSync(set.pod(1).volume('data'), 0o755)
    await rollOut(set, 'apply the manifest over the earlier one', hurried(set.manifest))
    const openedByFsGroup = set.pods.filter(pod => (statSync(join(pod.volume('data'), 'data/LOCK')).mode & 0o020) !== 0).map(pod => pod.name)
    return { refusal, before, after: volumesOf(set), openedByFsGroup }
  },

  async scrape (set: Deployment) {
    await startPrometheus(set)
    await awaitSeries('raft_has_leader == 1', 3)
    const targets = (await awaitSeries('up', 3)).map(({ job, statefulset, instance }) => `${job} ${statefulset} ${instance}`).sort()
    const facts = { targets, withoutLeader: '', down: [] as string[] }
    await set.step('all pods crash, and one starts again alone', async () => {
      for (const pod of set.pods) pod.break()
      await awaitSeries('up == 0', 3)
      set.pod(0).isBroken = false
      facts.withoutLeader = (await awaitSeries('raft_has_leader == 0', 1))[0].instance
      await until('no pod is ready', () => set.readyCount === 0)
      // A pending alert shows that its rule fits the labels.
      await awaitSeries('ALERTS{alertname="RaftNoLeader"}', 1)
      facts.down = (await awaitSeries('ALERTS{alertname="RaftNodeDown"}', 2)).map(({ instance }) => instance).sort()
      for (const pod of set.pods) pod.isBroken = false
      await set.rolledOut()
    })
    return facts
  },

  async crash (set: Deployment) {
    const facts = { readyPods: 0, evictsHealthy: false, evictsBroken: false }
    await set.step('a pod crashes, and is evicted', async () => {
      await breakPod(set, 0)
      // The probes of the other pods get the time to fail.
      const { periodSeconds, failureThreshold } = set.pod(1).pod.spec.containers[0].readinessProbe
      await sleep(1_000 * periodSeconds * (failureThreshold + 1))
      facts.readyPods = set.readyCount
      facts.evictsHealthy = await set.evict(1)
      facts.evictsBroken = await set.evict(0)
      await set.rolledOut()
    })
    return facts
  },

  async deleteTwo (set: Deployment) {
    await set.step('two pods are deleted together', async () => {
      const pods = [set.pod(1), set.pod(2)]
      await set.plane.kubectl('delete', 'pod', '--wait=false', ...pods.map(pod => pod.name))
      await until('both terminate', () => pods.every(pod => pod.isTerminating))
      await set.rolledOut()
    })
    return {}
  },

  async stopAll (set: Deployment) {
    let stopSeconds = 0
    await set.step('scale to 2, to 0, and to 3', async () => {
      // With one pod gone, neither of the others is ever safe to stop.
      await set.scale(2)
      await set.rolledOut()
      const began = performance.now()
      await set.scale(0)
      await set.rolledOut()
      stopSeconds = Math.round((performance.now() - began) / 1_000)
      await set.scale(3)
      await set.rolledOut()
    })
    return { stopSeconds }
  },

  async updateWhileDown (set: Deployment) {
    let keepsRunning = false
    await set.step('an update begins while a pod is down', async () => {
      await breakPod(set, 0)
      const first = set.pod(2)
      await set.apply(set.name === 'shop' ? version(set, 'next') : hurried(version(set, 'next')))
      await until('the update has deleted a pod', () => first.isTerminating)
      // Longer than a hook takes to give up if its wait is useless.
      await sleep(20_000)
      keepsRunning = first.isRunning
      set.pod(0).isBroken = false
      await set.rolledOut()
    })
    return { keepsRunning }
  },

  async badVersion (set: Deployment) {
    let reached: string[] = []
    await set.step('a version crashes after 25 s', async () => {
      await set.apply(version(set, 'crashing'))
      await until('the version has crashed twice', () => set.pods.some(pod => pod.crashes >= 2))
      reached = set.pods.filter(pod => pod.isTerminating || set.updatedPods().includes(pod)).map(pod => pod.name)
    })
    await rollBack(set, 'undo')
    return { reached }
  },

  async newNamespace (set: Deployment) {
    const withMail = hurried(version(set, 'mail', '/raft/mail'))
    for (const count of [1, 2]) {
      await set.step(`add the namespace on ${count} of 3 pods, and undo`, async () => {
        await set.apply(withMail)
        await until(`${count} pods are updated`, () => set.updatedPods().filter(pod => pod.isReady).length >= count)
        await set.undo()
        await set.rolledOut()
      })
    }
    await rollOut(set, 'add it on all pods', withMail)
    const mail = await set.client('/raft/mail')
    await mail.set('letter', 'kept')
    await rollBack(set, 'undo, which drops it')
    await rollOut(set, 'add it again, without the right to found it', hurried(version(set, 'mail')))
    return { letter: await letterOf(set) }
  },

  async autoNamespace (set: Deployment) {
    const expectLine = '{ name: RAFTMESH_EXPECT, value: "3" }'
    const both = edit(hurried(set.manifest), 'RAFTMESH_NAMESPACE, value: /raft/orders', 'RAFTMESH_NAMESPACE, value: "/raft/orders,/raft/mail"')
    // Empty, and not left out: `kubectl apply` would keep a variable that `rollout undo` has brought back.
    const noExpect = '{ name: RAFTMESH_EXPECT, value: "" }'
    const required = edit(both, expectLine, noExpect)
    const optional = edit(both, expectLine, `${noExpect}\n            - { name: RAFTMESH_OPTIONAL, value: /raft/mail }`)
    await rollOut(set, 'add an optional namespace in the mode auto', optional)
    // A group with fewer voters would not need the pods that are updated last.
    await promisify(execFile)(join(set.directory, 'raftmesh-0.exec'), ['raftmesh', 'ready', '/raft/mail'])
    await (await set.client('/raft/mail')).set('letter', 'kept')
    await rollBack(set, 'undo')
    let advice = ''
    await set.step('add it again without the option, which stalls', async () => {
      const { logPath } = set.pod(2)
      const before = readFileSync(logPath, 'utf8').length
      await set.apply(required)
      await until('the pod names the option', () => (advice = /^.*--optional.*$/m.exec(readFileSync(logPath, 'utf8').slice(before))?.[0] ?? '') !== '')
    })
    await rollOut(set, 'add the option', optional)
    return { advice, letter: await letterOf(set) }
  },

  async onDelete (set: Deployment) {
    const page = readFileSync(join(set.root, 'docs/operating/kubernetes.md'), 'utf8')
    const script = page.slice(page.indexOf('#!/bin/sh')).split('```')[0]
    // `kubectl exec POD -c CONTAINER -- …` needs a real kubelet.
    const kubectl = 'kubectl () { if [ "$1" = exec ]; then pod=$2; shift 5; "./$pod.exec" "$@"; else command kubectl "$@"; fi; }\n'
    let replacedByApply = 0
    await set.step('update with OnDelete and the script', async () => {
      await set.apply(edit(version(set, 'next'), '# updateStrategy:', 'updateStrategy:'))
      await sleep(3_000)
      replacedByApply = set.pods.filter(pod => pod.isTerminating).length + set.updatedPods().length
      await promisify(execFile)('sh', ['-c', kubectl + script], { cwd: set.directory, env: set.plane.env })
      await set.rolledOut()
    })
    return { replacedByApply }
  }
}

async function letterOf (set: Deployment): Promise<string | undefined> {
  return await (await set.client('/raft/mail')).getText('letter')
}

export type StoryName = keyof typeof STORIES
export type FactsOf<Name extends StoryName> = Awaited<ReturnType<typeof STORIES[Name]>>
