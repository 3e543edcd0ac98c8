/** No asynchronous method of a public object lacks the caller's line. The methods come from the types, so a new one is tested too. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { isPromise } from '../../../src/base/realms.js'
import { createNode } from '../../../src/index.js'
import { root } from '../../../test/compatibility/old-version.js'
import { readDeclared } from '../../../test/compatibility/public-objects/declared.js'
import { makeSamples } from '../../../test/compatibility/public-objects/samples.js'

type Method = (...args: unknown[]) => unknown

/** Types that only an HTTP server, a state machine or a test calls, and those that work on files without a node. */
const WITHOUT_NODE = /^(raftmesh.*|Backups|ExactlyOnce|Gateway|NodeStore|RaftmeshRateLimitStore|TestMesh|TestNode)$/
/** Methods that end something. They succeed after the stop of the node, so no error can show whether they have the line. */
const ENDING = ['close', 'consume', 'drain', 'leaveAll', 'release', 'resign', 'return', 'safeToStop', 'shutdown', 'stop']
/** It needs a state machine, which the sample of `CommandSession` has. */
const LEFT_OUT = ['Cluster.apply']
/** These errors are also the reason of the object's signal, so they are passed on unchanged. */
const UNCHANGED = ['LeaseLostError', 'LockLostError', 'SessionExpiredError']

const PLAUSIBLE = { namespace: '/raft/samples', string: 'name', number: 1, function: () => {}, object: {} }
/** Valid arguments by method, or by type and method. A method without `traceCalls` needs them to get as far as its request. */
const ARGUMENTS: Record<string, unknown[] | undefined> = {
  apply: [new Uint8Array(1)],
  batch: [[{ type: 'set', key: 'key', value: '1' }]],
  deleteRange: [{ all: true }],
  pushMany: [[{ value: '1' }]],
  query: [new Uint8Array(1)],
  touch: ['key', 1_000],
  'DeadLetters.remove': [[1]],
  'DeadLetters.retry': [[1]],
  'JsonCron.add': [{ name: 'job', every: 1_000, data: 1 }],
  'TakenItems.ack': [1, [1]],
  'TakenItems.release': [1, [1]]
}

async function lineOfTheProgram (call: () => unknown): Promise<void> { await call() }

it('each method fails with the line of its caller after the stop of its node', async () => {
  const declared = readDeclared(root)
  const cwd = await mkdtemp(join(tmpdir(), 'raftmesh-lines-'))
  process.chdir(cwd)
  onTestFinished(async () => {
    process.chdir(root)
    await rm(cwd, { recursive: true, force: true })
  })
  const { samples, close } = await makeSamples(root)
  await close()

  // An error that a method throws at once has the line anyway, and says nothing about later errors. So it must come from `forCaller`.
  using capture = vi.spyOn(Error, 'captureStackTrace')
  const isTraced = (error: Error): boolean => error.stack?.includes(lineOfTheProgram.name) === true &&
    capture.mock.calls.some(([target, top]) => target === error && top?.name === 'forCaller')
  const [traced, lacking]: string[][] = [[], []]
  for (const { source, type, object } of samples.filter(({ type }) => !WITHOUT_NODE.test(type))) {
    for (const [name, parameters] of Object.entries(declared[type].functions)) {
      if (LEFT_OUT.includes(`${type}.${name}`)) continue
      const args = ARGUMENTS[`${type}.${name}`] ?? ARGUMENTS[name] ??
        parameters.filter(({ isOptional }) => !isOptional).map(({ kind }) => PLAUSIBLE[kind])
      let result: unknown
      const error = await lineOfTheProgram(() => result = (object as Record<string, Method>)[name](...args)).catch((error: Error) => error)
      if (!isPromise(result) || (error === undefined ? ENDING.includes(name) : UNCHANGED.includes(error.name))) continue
      const method = `${type}.${name} of ${source}`
      if (error !== undefined && isTraced(error)) traced.push(method)
      else lacking.push(`${method}: ${String(error ?? 'it does not fail')}`)
    }
  }
  expect(lacking).toEqual([])
  expect(traced).toEqual(expect.arrayContaining([
    'RaftNode.join of createNode', 'SpawnedNode.compact of spawnNode', 'Cluster.set of member of createNode',
    'Client.demote of client of spawnNode', 'JsonQueue.push of member of spawnNode', 'Pool.open of testMesh'
  ]))
})

it("a client's changes of members keep their names, which stacks show", async () => {
  await using node = await createNode()
  const { addLearner, addVoter, demote, promote, removeServer, replace } = node.client('/raft/names')
  const methods = { addLearner, addVoter, demote, promote, removeServer, replace }
  expect(Object.values(methods).map(({ name }) => name)).toEqual(Object.keys(methods))
})
