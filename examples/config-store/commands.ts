import { z } from 'zod'
import type { ConfigChange, ConfigEntry, ConfigVersion } from 'raftmesh'

/** A key as the API writes it: `project:key`. */
export const configKey = z.string().regex(/^[\w.-]{1,100}:.+$/s, 'must have the form project:key')

const updatedByUserId = z.string().max(200)
const expectedVersion = z.coerce.number().int().positive()
const content = { key: configKey, schemaId: z.string().max(200), content: z.json(), updatedByUserId }

const command = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('CREATE_CONFIG'), ...content }),
  z.strictObject({ type: z.literal('UPDATE_CONFIG'), ...content, expectedVersion }),
  z.strictObject({ type: z.literal('DELETE_CONFIG'), key: configKey, updatedByUserId, expectedVersion })
])
export type ConfigCommand = z.infer<typeof command>

/** One command, or several that are executed together. They must all concern the same project. */
export const commands = z.union([command.transform(one => [one]), z.array(command).min(1).max(100)])
  .refine(all => new Set(all.map(({ key }) => splitKey(key).project)).size === 1, 'The commands must all concern the same project')

export const rollback = z.strictObject({ toVersion: z.int().positive(), expectedVersion, updatedByUserId })

export function splitKey (full: string): { project: string, key: string } {
  const colon = full.indexOf(':')
  return { project: full.slice(0, colon), key: full.slice(colon + 1) }
}

/** Converts a command to a change of raftmesh's configuration. The metadata makes it known who made which version, and when. */
export function toChange (command: ConfigCommand): ConfigChange {
  const { key } = splitKey(command.key)
  const metadata = { updatedByUserId: command.updatedByUserId, updatedAt: new Date().toISOString() }
  if (command.type === 'DELETE_CONFIG') return { type: 'delete', key, expectedVersion: command.expectedVersion, metadata }
  const written = { key, value: JSON.stringify(command.content), metadata: { ...metadata, schemaId: command.schemaId } }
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
