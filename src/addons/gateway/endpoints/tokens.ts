import { z } from 'zod'
import { NotFoundError } from '../../../errors.js'
import { namespaceEndpoint } from '../endpoint.js'
import { toBytesFields } from '../schemas.js'
import { createToken, describeToken, principalOfId } from '../tokens.js'
import { isToken } from '../../../access/policy.js'
import { roleEdit } from '../../../access/policy-edits.js'
import { json, noContent } from '../reply.js'
import type { Endpoint, NamespaceCall } from '../endpoint.js'
import type { GroupPolicy } from '../../../api/api.js'

const tag = 'Access tokens'
const DAY_MS = 24 * 60 * 60_000

const role = z.enum(['read', 'write', 'admin']).describe('"write" includes "read". "admin" may also change members and access tokens')
const grant = z.strictObject({
  role,
  prefix: z.string().optional().describe('Only keys that begin with this'),
  queue: z.string().optional().describe('Only this queue'),
  lock: z.string().optional().describe('Only this lock'),
  log: z.string().optional().describe('Only this event log'),
  config: z.string().optional().describe('Only this project of the configuration'),
  cron: z.literal(true).optional().describe('Only cron jobs')
}).refine(({ role: _, ...scopes }) => Object.keys(scopes).length <= 1, 'Name one thing in each role: use several roles for several things')
  .refine(({ role, ...scopes }) => role !== 'admin' || Object.keys(scopes).length === 0, 'An admin is one for the whole namespace')

const info = z.object({ id: z.string().describe('Names the token without giving it away'), label: z.string(), expiresAt: z.iso.datetime() })

const tokensOf = ({ roles }: GroupPolicy): string[] => [...new Set(roles.map(({ peer }) => peer).filter(isToken))]

/** Waits until this node knows a change of the tokens, unless it cannot follow its leader. The caller may have revoked its own token. */
async function catchUp ({ cluster, context: { clients, node }, signal }: NamespaceCall): Promise<void> {
  if (cluster === undefined) return
  const own = clients.take(node.peerId.toString(), cluster)
  await own.client.barrier({ signal }).finally(() => { own.release() })
}

export const tokenEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/tokens',
    tag,
    summary: 'Create an access token for a namespace. It is shown only once',
    admin: true,
    body: z.strictObject({
      label: z.string().regex(/^[a-z0-9-]{1,32}$/).describe('Name for people: lower-case letters, digits and dashes'),
      days: z.number().positive().max(366).default(90).describe('How long it is valid'),
      roles: z.array(grant).min(1).max(20).default([{ role: 'write' }]).describe('What it may do. Default: read and write everything')
    }),
    answers: { 201: { description: 'The token', body: info.extend({ token: z.string() }) } },
    handle: async call => {
      const { client, context, body: { label, days, roles }, signal } = call
      const now = context.clock.wall()
      // The number of roles in a group is limited, so expired tokens make room.
      for (const old of tokensOf(await client.policy({ signal }))) {
        if (describeToken(old).expiresAt.getTime() < now) await client.deauthorize(old, { signal })
      }
      const { principal, token, ...created } = createToken(label, new Date(now + days * DAY_MS))
      // All are checked first, so that a wrong role leaves no part of the token in the policy.
      for (const { role, ...scope } of roles) roleEdit(principal, role, scope)
      for (const { role, ...scope } of roles) await client.setRole(principal, role, { ...scope, signal })
      await catchUp(call)
      return json({ ...created, token }, 201)
    }
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/tokens',
    tag,
    summary: 'List the access tokens of a namespace',
    admin: true,
    answers: {
      200: {
        description: 'The tokens with their roles',
        body: z.object({ tokens: z.array(info.extend({ roles: z.array(z.object({ role: z.string(), prefix: z.string().optional() })) })) })
      }
    },
    handle: async ({ client, signal }) => {
      const policy = await client.policy({ signal })
      const { roles } = policy
      const rolesOf = (principal: string): object[] => {
        return roles.filter(({ peer }) => peer === principal).map(({ role, prefix }) => ({ role, ...toBytesFields('prefix', prefix) }))
      }
      return { tokens: tokensOf(policy).map(principal => ({ ...describeToken(principal), roles: rolesOf(principal) })) }
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/tokens/{id}',
    tag,
    summary: 'Revoke an access token. Its open streams end within a second',
    admin: true,
    answers: { 204: { description: 'The token is not valid any more' }, 404: { description: 'There is no such token' } },
    handle: async call => {
      const { client, params, signal } = call
      const id = params.text('id')
      const tokens = tokensOf(await client.policy({ signal }))
      if (!tokens.includes(principalOfId(id))) throw new NotFoundError(`There is no access token ${id}`)
      await client.deauthorize(principalOfId(id), { signal })
      await catchUp(call)
      return noContent()
    }
  })
]
