import { z } from 'zod'
import { hasNames, pathEncodingQuery } from './endpoint.js'
import type { Answer, Content, Endpoint } from './endpoint.js'

const error = z.object({
  error: z.object({
    name: z.string().describe('Kind of the error, such as ConflictError. It does not change between versions'),
    message: z.string(),
    outcome: z.enum(['refused', 'unknown']).optional().describe('Whether a write certainly did not happen, or may have happened'),
    code: z.string().optional().describe('NOT_FREE if others hold a lock, and the group responds')
  })
})

const errorContent = { 'application/json': { schema: { $ref: '#/components/schemas/Error' } } }

const ns = {
  name: 'ns',
  in: 'query',
  description: 'The namespace, such as /raft/demo. It may be left out if the caller can use only one',
  schema: { type: 'string' }
}

interface JsonSchema { type?: unknown, properties?: Record<string, JsonSchema & { description?: string }>, required?: string[] }

/** Describes the endpoints as an OpenAPI 3.1 document. Its schemas are those that check the requests. */
export function describeApi (endpoints: readonly Endpoint[], version: string): object {
  const paths: Record<string, Record<string, object>> = {}
  for (const endpoint of endpoints) {
    const path = endpoint.path.replace('*}', '}')
    paths[path] = { ...paths[path], [endpoint.method.toLowerCase()]: describeEndpoint(endpoint) }
  }
  return {
    openapi: '3.1.0',
    info: { title: 'raftmesh', version, description: 'HTTP API of a raftmesh node. Any member of a namespace answers' },
    // Relative to this document. The default is `/`, which is wrong under a path prefix.
    servers: [{ url: '.' }],
    security: [{ token: [] }],
    tags: [...new Set(endpoints.map(({ tag }) => tag))].map(name => ({ name })),
    paths,
    components: {
      schemas: { Error: toSchema(error, 'output') },
      securitySchemes: { token: { type: 'http', scheme: 'bearer', description: 'The secret of the gateway, or an access token' } }
    }
  }
}

function describeEndpoint ({ method, path, tag, summary, query, headers = {}, body, answers, scope, admin }: Endpoint): object {
  const inPath = [...path.matchAll(/\{(\w+)\*?\}/g)].map(([, name]) => {
    return { name, in: 'path', required: true, schema: { type: 'string' } }
  })
  const inHeaders = Object.entries(headers).map(([name, description]) => ({ name, in: 'header', description, schema: { type: 'string' } }))
  const inQuery = [
    ...(scope === 'namespace' ? [ns] : []), ...parametersOf(query), ...(hasNames(path) ? parametersOf(pathEncodingQuery) : [])
  ]
  return {
    operationId: operationId(method, path),
    tags: [tag],
    summary: admin === true ? `${summary}. Only for administrators` : summary,
    parameters: [...inPath, ...inQuery, ...inHeaders],
    ...(body === undefined ? {} : { requestBody: { required: body === 'bytes', content: contentOf(body, 'input') } }),
    responses: {
      ...Object.fromEntries(Object.entries(answers).map(([status, answer]) => [status, describeAnswer(Number(status), answer)])),
      default: { description: 'The request failed', content: errorContent }
    }
  }
}

function describeAnswer (status: number, { description, body, headers }: Answer): object {
  if (body !== undefined) {
    const contents = [body].flat().map(each => contentOf(each, 'output'))
    const described = Object.entries(headers ?? {}).map(([name, text]) => [name, { description: text, schema: { type: 'string' } }])
    const named = headers === undefined ? {} : { headers: Object.fromEntries(described) as object }
    return { description, ...named, content: Object.assign({}, ...contents) as object }
  }
  return status < 400 ? { description } : { description, content: errorContent }
}

function contentOf (body: Content, io: 'input' | 'output'): object {
  if (body === 'bytes') return { 'application/octet-stream': { schema: {} } }
  if (body === 'text') return { 'text/plain': { schema: { type: 'string' } } }
  if (body === 'events') return { 'text/event-stream': { schema: { type: 'string' } } }
  return { 'application/json': { schema: toSchema(body, io) } }
}

function parametersOf (query: z.ZodType | undefined): object[] {
  const { properties = {}, required = [] } = query === undefined ? {} : toSchema(query, 'input')
  return Object.entries(properties).map(([name, { description, ...schema }]) => {
    return { name, in: 'query', required: required.includes(name), ...(description === undefined ? {} : { description }), schema }
  })
}

function toSchema (schema: z.ZodType, io: 'input' | 'output'): JsonSchema {
  // Query parameters are converted from text, which JSON Schema cannot say. It then has the type after the conversion.
  const found = z.toJSONSchema(schema, { io, unrepresentable: 'any' }) as JsonSchema & { $schema?: string }
  delete found.$schema
  return found
}

/** For example `getV1QueuesName`, the name of a function in generated clients. */
function operationId (method: string, path: string): string {
  const words = path.split(/[^A-Za-z0-9]+/).filter(word => word !== '' && word !== 'v1')
  return [method.toLowerCase(), ...words.map(word => `${word[0]?.toUpperCase()}${word.slice(1)}`)].join('')
}
