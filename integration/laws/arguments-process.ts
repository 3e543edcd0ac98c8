/**
 * "No guess" for all public calls: a value of the wrong kind is refused and changes nothing, and an ordinary value is not refused. The calls
 * and their options come from the declared types.
 */
import { inspect, types } from 'node:util'
import * as fc from 'fast-check'
import { readCalls } from './arguments/declared.js'
import { NEEDS_A_VALUE, NO_ORDINARY } from './arguments/ordinary.js'
import { ordinary, placesOf } from './arguments/places.js'
import { LEFT_OUT, Scene, TARGETS } from './arguments/targets.js'
import { otherKinds, otherMeanings, TAKE_ANY } from './arguments/wrong.js'
import { runLaws } from './support/run-laws.js'
import { step } from './support/steps.js'
import type { Call, Form } from './arguments/declared.js'
import type { Place } from './arguments/places.js'
import type { World } from './support/world.js'

interface Ledger { readonly scene: Scene, readonly uses: readonly Use[], readonly turn: number }

/** A call that has not ended after this time waits for something, so it has taken its arguments. */
const WAIT_MS = 500
const REFUSALS = ['InvalidArgumentError', 'InvalidNamespaceError', 'EncryptionKeyError', 'BootstrapError']

const calls = readCalls().map(call => ({ ...call, places: placesOf(call) }))
const tested = new Set(calls.filter(({ type }) => Object.values(TARGETS).some(targets => type in targets)).map(call => call.declaration))
const untested = calls.filter(({ type, declaration }) => !tested.has(declaration) && !Object.values(LEFT_OUT).flat().includes(type))
if (untested.length > 0) throw new Error(`Add a target or a reason for ${untested.map(({ type, method }) => `${type}.${method}`).join(', ')}`)

const callsOf = ({ way }: World): typeof calls => Object.keys(TARGETS[way]).flatMap(type => calls.filter(call => call.type === type))

/** Makes a call, reads the first result of a stream, and ends what the call has opened. Returns the error, if there is one. */
async function attempt (target: unknown, { method }: Call, args: unknown): Promise<Error | undefined> {
  const called = (target as Record<string, () => unknown>)[method.replace('new ', '')]
  const use = async (): Promise<undefined> => {
    const made: unknown = method.startsWith('new ') ? Reflect.construct(called, args as []) : Reflect.apply(called, target, args as [])
    const result = await made as Partial<AsyncGenerator> | undefined
    if (result?.[Symbol.asyncDispose] !== undefined && !types.isGeneratorObject(result)) await result[Symbol.asyncDispose]?.()
    else if (result?.[Symbol.asyncIterator] !== undefined) {
      const stream = (result as AsyncGenerator)[Symbol.asyncIterator]()
      await stream.next()
      await stream.return?.(undefined)
    }
  }
  const { promise: waited, resolve } = Promise.withResolvers<undefined>()
  const timer = setTimeout(() => { resolve(undefined) }, WAIT_MS)
  return await Promise.race([use().catch((error: Error) => error), waited]).finally(() => { clearTimeout(timer) })
}

const isNoneOf = (patterns: Record<string, RegExp>) => ({ path }: Place): boolean => !Object.values(patterns).some(each => each.test(path))

/** Passes wrong values in each place of a call. `turn` chooses among the other kinds, because all of them would take half a minute. */
async function passWrong (scene: Scene, call: typeof calls[number], turn: number): Promise<string[]> {
  const { world } = scene
  const target = await TARGETS[world.way][call.type](scene)
  const revision = async (): Promise<number> => (await world.members[0].scan({ limit: 1 })).revision
  // The clock moves only when the group has ended what the target has begun, such as the first plan of a job.
  await world.sleep(1)
  const before = await revision()
  const faults: string[] = []
  for (const { path, forms, fill } of call.places.filter(isNoneOf(TAKE_ANY))) {
    const kinds = otherKinds(forms).filter((_, i, all) => i === turn % all.length)
    for (const [name, make] of [...kinds, ...otherMeanings(path, forms)]) {
      if (await attempt(target, call, fill(make(), scene)) === undefined) faults.push(`${path} takes ${name}`)
    }
  }
  return faults.length > 0 || await revision() === before ? faults : [`a refused ${call.type}.${call.method} has written something`]
}

/** A place of a call, and one of its forms. Without a form, the value is `undefined`. */
interface Use { readonly call: Call, readonly place: Place, readonly form: Form | undefined }

function usesIn (world: World): Use[] {
  return callsOf(world).flatMap(call => call.places.filter(isNoneOf(NO_ORDINARY)).flatMap(place => {
    const absent = place.isOptional && !NEEDS_A_VALUE.test(place.path) ? [undefined] : []
    return [...place.forms, ...absent].map(form => ({ call, place, form }))
  }))
}

/** The call may fail for another reason than its arguments, such as a lease that does not exist. */
async function passOrdinary (scene: Scene, { call, place: { path, fill }, form }: Use): Promise<void> {
  const { world } = scene
  const value = form && ordinary(path, form, scene)
  const error = await attempt(await TARGETS[world.way][call.type](scene), call, fill(value, scene))
  const isTaken = error === undefined || (error instanceof world.raftmesh.RaftMeshError && !REFUSALS.includes(error.name))
  world.check('no guess', isTaken, () => `${path} refuses ${inspect(value, { depth: 2, breakLength: Infinity })}: ${String(error)}`)
}

await runLaws({
  seeds: 3,
  maxSteps: 100,
  setting: fc.nat(),
  begin: async (world, turn) => ({ scene: await Scene.prepare(world), uses: usesIn(world), turn }),
  steps: [step('ordinary', fc.nat(), async ({ scene, uses }: Ledger, _, drawn) => { await passOrdinary(scene, uses[drawn % uses.length]) })],
  end: async ({ scene, turn }, world) => {
    const faults: string[] = []
    // A call that was not refused may have ended the handle.
    for (const call of callsOf(world)) faults.push(...await passWrong(scene, call, turn).catch((error: Error) => [error.message]))
    world.check('no guess', faults.length === 0, faults.join('\n'))
  },
  close: ({ scene }) => { scene.close() }
})
