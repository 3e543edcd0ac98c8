import { z } from 'zod'
import type { ConfigChange, ConfigEntry, ConfigVersion } from 'raftmesh'

/** A key as the API writes it: `project:key`. */
export const configKey = z.string().regex(/^[\w.-]{1,100}:.+$/s, 'must have the form project:key')

/** Maximum number of arrays and objects inside each other in a content. A much deeper one overflows the stack of `JSON.stringify`. */
const MAX_DEPTH = 2_000
/** Names of the fields of a command. */
const FIELDS = ['type', 'projectId', 'key', 'schemaId', 'content', 'expectedVersion', 'updatedByUserId']

const updatedByUserId = z.string().max(200)
const expectedVersion = z.coerce.number().int().positive()
const schemaId = z.string().max(200)
const content = z.unknown().superRefine((value, context) => {
  const fault = faultOf(value)
  if (fault !== undefined) context.addIssue(fault)
})

const command = z.preprocess(normalize, z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('CREATE_CONFIG'), key: configKey, schemaId, content, updatedByUserId }),
  z.strictObject({ type: z.literal('UPDATE_CONFIG'), key: configKey, schemaId: schemaId.optional(), content, updatedByUserId, expectedVersion }),
  z.strictObject({
    type: z.literal('DELETE_CONFIG'), key: configKey, updatedByUserId: updatedByUserId.optional(), expectedVersion: expectedVersion.optional()
  })
]))
export type ConfigCommand = z.infer<typeof command>

/** One command, or several that are executed together. They must all concern the same project. */
export const commands = z.preprocess(body => Array.isArray(body) ? body : [body], z.array(command).min(1).max(100))
  .refine(all => new Set(all.map(({ key }) => splitKey(key).project)).size <= 1, 'The commands must all concern the same project')

export const rollback = z.strictObject({ toVersion: z.int().positive(), expectedVersion, updatedByUserId })

/** Accepts a field's name in any case and with underscores, such as `SchemaID` or `schema_id`, and the project in a field of its own. */
function normalize (given: unknown): unknown {
  if (typeof given !== 'object' || given === null || Array.isArray(given)) return given
  const nameOf = (name: string): string => FIELDS.find(field => field.toLowerCase() === name.replaceAll('_', '').toLowerCase()) ?? name
  const all: Record<string, unknown> = Object.fromEntries(Object.entries(given).map(([name, value]) => [nameOf(name), value]))
  const { projectId, ...fields } = all
  if (typeof projectId !== 'string' || typeof fields['key'] !== 'string') return all
  // A colon would move the rest of the project's name into the key.
  return { ...fields, key: projectId.includes(':') ? '' : `${projectId}:${fields['key']}` }
}

/** Returns why a parsed JSON value cannot be stored, or undefined if it can. It has no recursion, because the value may be very deep. */
function faultOf (content: unknown): string | undefined {
  if (content === undefined) return 'is missing: give any JSON value'
  for (let level: unknown[] = [content], depth = 0; level.length > 0; depth++) {
    if (level.some(value => value === Infinity || value === -Infinity)) return 'has a number that is too large: write it as a string'
    const parents = level.filter(value => typeof value === 'object' && value !== null)
    if (parents.length > 0 && depth === MAX_DEPTH) return `nests more than ${MAX_DEPTH} arrays and objects: use fewer levels`
    level = parents.flatMap((parent): unknown[] => Object.values(parent))
  }
  return undefined
}

export function splitKey (full: string): { project: string, key: string } {
  const colon = full.indexOf(':')
  return { project: full.slice(0, colon), key: full.slice(colon + 1) }
}

/** Converts a command to a change of raftmesh's configuration. The metadata makes it known who made which version, and when. */
export function toChange (command: ConfigCommand): ConfigChange {
  const { key } = splitKey(command.key)
  const { updatedByUserId = '' } = command
  const metadata = { updatedByUserId, updatedAt: new Date().toISOString() }
  if (command.type === 'DELETE_CONFIG') {
    const { expectedVersion } = command
    return { type: 'delete', key, ...expectedVersion === undefined ? {} : { expectedVersion }, metadata }
  }
  const written = { key, value: JSON.stringify(command.content), metadata: { ...metadata, schemaId: command.schemaId ?? '' } }
  return command.type === 'CREATE_CONFIG'
    ? { type: 'create', ...written }
    : { type: 'update', ...written, expectedVersion: command.expectedVersion }
}

/** Returns a version as the API shows it. `content` is missing if that version is a deletion. */
export function describeVersion ({ version, value, metadata }: ConfigEntry | ConfigVersion): object {
  return { version, content: parseContent(value), ...metadata }
}

export function parseContent (value: Uint8Array | undefined): unknown {
  return value === undefined ? undefined : JSON.parse(new TextDecoder().decode(value))
}
