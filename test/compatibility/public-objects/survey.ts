/**
 * A program that finds out what the public objects of a checkout can do. Its argument is the checkout. It reads `declared.json` in its
 * working directory, and writes a {@link Survey} to `survey.json`.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { inspect } from 'node:util'
import { ENCRYPTION_KEY, makeSamples, SECRET } from './samples.js'
import type { Declared, Parameter } from './declared.js'

export interface Survey {
  /** The types that have a sample. */
  readonly types: string[]
  /** One line for each thing that works, such as `Lease from member of createNode: JSON has id`. */
  readonly abilities: string[]
  /** One line for each text that shows a key or a secret, and for each value that cannot be inspected or turned into JSON. */
  readonly flaws: string[]
}

type Member = (...args: unknown[]) => unknown

/** Members that end their object or its group. They are called only when all is closed. */
const ENDING = ['close', 'destroy', 'drain', 'leave', 'leaveAll', 'restart', 'shutdown', 'stop']
/** Members that need no argument, but would wait, start something or need a backup target. Their results are not examined. */
const NOT_ASKED = ['next', 'nextBatch', 'serveHttp', 'start', 'restoreAll', 'wait']
/** Members of a gateway that only an HTTP server calls. */
const FOR_SERVERS = ['fetch', 'listener']
/** Longest wait for a call with a wrong argument. Some calls ignore it, and then wait for something that never comes. */
const WRONG_CALL_MS = 3_000
const WRONG = { unknownOption: true }
const PLAUSIBLE = { namespace: '/raft/samples', string: 'name', number: 1, function: () => {}, object: {} }

const FORMS: Record<string, (value: unknown) => string | undefined> = {
  inspect: value => inspect(value, { depth: Infinity }),
  String,
  template: value => `${value as string}`,
  JSON: value => JSON.stringify({ value })
}

const keyBytes = Buffer.from(ENCRYPTION_KEY, 'base64url').subarray(0, 6)
/** The secrets as text, as a buffer, and as bytes that are printed or turned into JSON. White space is left out. */
const SECRETS = [
  SECRET, ENCRYPTION_KEY, keyBytes.toString('base64'), keyBytes.toString('hex'), keyBytes.join(), JSON.stringify({ ...keyBytes }).slice(1, -1),
  'privateKey:', '"privateKey"'
]

const declared = JSON.parse(readFileSync('declared.json', 'utf8')) as Declared
const { samples, close } = await makeSamples(process.argv[2])
const survey: Survey = { types: samples.map(({ type }) => type), abilities: [], flaws: [] }
const objects = samples.map(({ source, type, object }) => ({
  name: `${type} from ${source}`,
  object: object as Record<string, Member>,
  isModule: type.startsWith('raftmesh'),
  functions: Object.entries(declared[type]?.functions ?? {}).filter(([member]) => typeof Reflect.get(object, member) === 'function'),
  fields: declared[type]?.fields ?? []
}))

function examineForms (name: string, value: unknown, fields: readonly string[] = []): void {
  for (const [form, convert] of Object.entries(FORMS)) {
    let text: string
    try {
      text = convert(value) ?? ''
    } catch (error) {
      // `String` throws for any object without a prototype.
      if (form === 'inspect' || form === 'JSON') survey.flaws.push(`${name}: ${form} throws ${String(error)}`)
      continue
    }
    survey.abilities.push(`${name}: ${form} works`)
    const dense = text.replace(/\s/g, '')
    if (SECRETS.some(secret => dense.includes(secret))) survey.flaws.push(`${name}: ${form} shows a secret`)
    if (form !== 'JSON') continue
    const shown = Object((JSON.parse(text) as { value?: unknown }).value) as Record<string, unknown>
    // Fields that are objects, such as `queue.taken`, are no data for a log line.
    survey.abilities.push(...fields.filter(field => field in shown && typeof shown[field] !== 'object').map(field => `${name}: JSON has ${field}`))
  }
}

/** Returns the result of a call, or its error. The call is not awaited, so an error has this function in its stack only if it is thrown at once. */
function lineOfTheProgram (call: Member, self: unknown, args: readonly unknown[]): Promise<unknown> {
  try {
    return Promise.resolve(call.apply(self, [...args])).catch((error: unknown) => error)
  } catch (error) {
    return Promise.resolve(error)
  }
}

const plausible = (parameters: readonly Parameter[]): unknown[] => parameters.map(({ kind }) => PLAUSIBLE[kind])

/** Gives a wrong value for each parameter in turn. */
async function examineStacks (isEnding: boolean): Promise<void> {
  const late = delay(WRONG_CALL_MS)
  await Promise.all(objects.flatMap(({ name, object, functions }) => functions.flatMap(([member, parameters]) => {
    return ENDING.includes(member) !== isEnding || FOR_SERVERS.includes(member) ? [] : parameters.map(async (_, i) => {
      const error = await Promise.race([lineOfTheProgram(object[member], object, [...plausible(parameters.slice(0, i)), WRONG]), late])
      examineForms(`${name}: the outcome of ${member} with a wrong argument`, error)
      if (error instanceof Error && error.stack?.includes(lineOfTheProgram.name) === true) {
        survey.abilities.push(`${name}: ${member} shows the program's line for a wrong argument ${i + 1}`)
      }
    })
  })))
}

/** Most members are never called for this: one that is bound, is an arrow function or does not mention `this` cannot need its object. */
async function worksUnbound (object: Record<string, Member>, member: string, parameters: readonly Parameter[]): Promise<boolean> {
  const source = String(object[member])
  if (/^(async\s*)?(\(|[\w$]+\s*=>)/.test(source) || !/\b(this|super)\b/.test(source)) return true
  if (!Object.hasOwn(object, member)) return false
  // It may be a wrapper that only passes `this` on.
  const required = plausible(parameters.filter(({ isOptional }) => !isOptional))
  return !(await lineOfTheProgram(object[member], undefined, required) instanceof TypeError)
}

for (const { name, object, fields, isModule } of objects) if (!isModule) examineForms(name, object, fields)
for (const { name, object, functions, isModule } of objects) {
  for (const [member, parameters] of functions) {
    if (isModule || [...ENDING, ...NOT_ASKED].includes(member) || parameters.some(({ isOptional }) => !isOptional)) continue
    examineForms(`${name}: the result of ${member}`, await lineOfTheProgram(object[member], object, []))
  }
}
await examineStacks(false)
await close()
await examineStacks(true)
for (const { name, object, fields, functions, isModule } of objects) {
  if (!isModule) examineForms(`${name}, after the stop`, object, fields)
  for (const [member, parameters] of functions) {
    if (await worksUnbound(object, member, parameters)) survey.abilities.push(`${name}: ${member} works unbound`)
  }
}
writeFileSync('survey.json', JSON.stringify(survey))
// The HTTP servers are still open.
process.exit()
