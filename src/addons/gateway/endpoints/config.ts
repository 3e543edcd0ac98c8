import { z } from 'zod'
import { ConflictError, NotFoundError } from '../../../errors.js'
import { Config } from '../../../recipes/config/config.js'
import { configKeys } from '../../../recipes/config/config-rows.js'
import { checkMayWrite } from '../caller-rights.js'
import { namespaceEndpoint } from '../endpoint.js'
import {
  allowsWrite, etagOf, failedWrite, preconditionsOf, readAnswers, readConditions, respondToRead, writeConditions
} from '../preconditions.js'
import { bytesSchema, queryNumber, toBytesFields } from '../schemas.js'
import { firstNames, moreNames, namesQuery } from '../first-names.js'
import { jsonList } from '../json-list.js'
import { json } from '../reply.js'
import type { Endpoint, NamespaceCall } from '../endpoint.js'
import type { ConfigEntry } from '../../../recipes/config/config.js'

const tag = 'Versioned configuration'
const version = z.int().describe('Rises with each write of the key, and never repeats. It is also the ETag')
const entry = z.object({
  key: z.string(),
  version,
  revision: z.int(),
  metadata: z.record(z.string(), z.string()).describe('Fields that the writer stored with this version, such as its author'),
  ...bytesSchema('value', 'The value')
})
const written = z.object({ version, revision: z.int() })
const exists = { description: 'The key exists already. Nothing was written' }
const conflict = { description: 'Another version is current. Nothing was written' }

const toEntryJson = ({ value, ...rest }: ConfigEntry): z.output<typeof entry> => ({ ...rest, ...toBytesFields('value', value) })

/** Writes if the conditions of the request hold. `write` gets the version that they were judged by, if there are any and the key exists. */
async function writeIf<T> (
  call: NamespaceCall, write: (config: Config, key: string, version: number | undefined) => Promise<T>
): Promise<T> {
  const { client, params, request, signal } = call
  const [config, key, conditions] = [client.config(params.text('project')), params.text('key'), preconditionsOf(request)]
  checkMayWrite(call, configKeys(config.project).head(key), `change the project "${config.project}"`)
  if (conditions.match === undefined && conditions.noneMatch === undefined) return await write(config, key, undefined)
  for (;;) {
    const version = (await config.get(key, { signal }))?.version
    // A deletion of nothing fails whatever its conditions are, and RFC 9110 asks for that status then.
    if (version === undefined && request.method === 'DELETE') throw noSuchKey(config, key)
    if (!allowsWrite(conditions, version)) throw failedWrite(`${key} of project ${config.project}`, 'version', version)
    try {
      return await write(config, key, version)
    } catch (error) {
      // Another writer was faster, so the conditions are judged again.
      if (!(error instanceof ConflictError || error instanceof NotFoundError)) throw error
    }
  }
}

const noSuchKey = (config: Config, key: string): Error => new NotFoundError(`There is no key "${key}" in project ${config.project}`)

export const configEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/config',
    tag,
    summary: 'List the projects',
    query: namesQuery,
    answers: { 200: { description: 'At most 200 names', body: z.object({ projects: z.array(z.string()), more: moreNames }) } },
    handle: async ({ client, query, signal }) => {
      const { names, more } = await firstNames(client, 'config', { ...query, signal })
      return { projects: names, more }
    }
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/config/{project}',
    tag,
    summary: 'List the keys of a project with their values',
    query: z.strictObject({ prefix: z.string().optional() }),
    answers: { 200: { description: 'All keys', body: z.object({ entries: z.array(entry), revision: z.int() }) } },
    handle: async call => await jsonList(call, 'entries', async function * (client) {
      const { params, query, signal } = call
      for await (const { entries, revision, more } of Config.pagesOf(client.config(params.text('project')), { ...query, signal })) {
        yield { items: entries.map(toEntryJson), more, fields: { revision } }
      }
    })
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/config/{project}/{key*}',
    tag,
    summary: 'Read a key, or an earlier version of it',
    query: z.strictObject({ version: queryNumber(1).optional() }),
    headers: readConditions,
    answers: {
      200: { description: 'The value with its version', body: entry },
      404: { description: 'There is no such key or version' },
      ...readAnswers
    },
    handle: async ({ client, params, query, request, signal }) => {
      const [config, key] = [client.config(params.text('project')), params.text('key')]
      if (query.version === undefined) {
        const found = await config.get(key, { signal })
        if (found === undefined) throw noSuchKey(config, key)
        return respondToRead(request, found.version, () => json(toEntryJson(found)))
      }
      const { value, ...rest } = await config.getVersion(key, query.version, { signal })
      if (value === undefined) throw new NotFoundError(`Version ${query.version} deleted the key "${key}"`)
      return respondToRead(request, rest.version, () => json({ key, ...rest, ...toBytesFields('value', value) }))
    }
  }),
  namespaceEndpoint({
    method: 'PUT',
    path: '/v1/config/{project}/{key*}',
    tag,
    summary: 'Create a key, or replace the version that "If-Match" names',
    headers: writeConditions,
    body: 'bytes',
    answers: { 200: { description: 'The new version', body: written }, 409: exists, 412: conflict },
    handle: async call => {
      const { body, signal } = call
      const done = await writeIf(call, async (config, key, version) => version === undefined
        ? await config.create(key, body, { signal })
        : await config.update(key, body, { expectedVersion: version, signal }))
      return json(done, 200, { etag: etagOf(done.version) })
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/config/{project}/{key*}',
    tag,
    summary: 'Delete a key, if it is at the version that "If-Match" names',
    headers: writeConditions,
    answers: { 200: { description: 'The deletion is a version of its own', body: written }, 412: conflict },
    handle: async call => {
      return await writeIf(call, async (config, key, expectedVersion) =>
        await config.delete(key, { ...expectedVersion === undefined ? {} : { expectedVersion }, signal: call.signal }))
    }
  })
]
