import { z } from 'zod'
import { InvalidArgumentError } from '../../../errors.js'
import { namespaceEndpoint } from '../endpoint.js'
import { checkExistence } from '../preconditions.js'
import { queryFlag } from '../schemas.js'
import { json, noContent } from '../reply.js'
import type { Endpoint } from '../endpoint.js'

const tag = 'Members'
const refused = { description: 'The change would be unsafe or is impossible. The message says why' }
const force = z.boolean().default(false).describe('Accept that no voter may fail afterwards')

const withoutVote = z.object({ voter: z.literal(false), reason: z.string().describe('Why the vote was not given') })

const member = z.object({
  peer: z.string(),
  name: z.string().optional().describe('Name of the node, for people. Absent if it is not known'),
  incarnation: z.string(),
  voter: z.boolean(),
  leader: z.boolean(),
  addresses: z.array(z.string())
})

export const memberEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/members',
    tag,
    summary: 'List the members of a group',
    answers: {
      200: { description: 'Voters and learners', body: z.object({ clusterId: z.string(), term: z.int(), members: z.array(member) }) }
    },
    handle: async ({ client, signal }) => {
      const { clusterId, term, leader, members } = await client.members({ signal })
      return {
        clusterId,
        term,
        members: members.map(({ peer, name, incarnation, voter, addresses }) => {
          const isLeader = leader?.equals(peer) === true
          return { peer: peer.toString(), name, incarnation, voter, leader: isLeader, addresses: addresses.map(String) }
        })
      }
    }
  }),
  namespaceEndpoint({
    method: 'PUT',
    path: '/v1/members/{peer}',
    tag,
    summary: 'Add a node, allow a removed one to return, or change whether a member votes',
    admin: true,
    mayCreate: true,
    body: z.strictObject({ voter: z.boolean().default(true), force }),
    answers: {
      202: { description: 'The node has joined, but has no vote. Repeat the request', body: withoutVote },
      204: { description: 'The change is committed' },
      409: refused
    },
    handle: async ({ client, params, body: { voter, force }, request, signal }) => {
      const peer = params.text('peer')
      const present = (await client.members({ signal })).members.find(member => member.peer.toString() === peer)
      await checkExistence(request, `The member ${peer}`, () => present !== undefined)
      const options = { force, signal }
      if (voter) {
        // A voter is promoted as well, so that its vote lasts.
        const result = present === undefined ? await client.addVoter(peer, undefined, options) : await client.promote(peer, options)
        if (!result.voter) return json(result, 202)
      } else if (present === undefined) await client.addLearner(peer, undefined, options)
      else if (present.voter) await client.demote(peer, options)
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/members/{peer}',
    tag,
    summary: 'Remove a member. It returns only when somebody adds it again',
    admin: true,
    query: z.strictObject({ force: queryFlag.default(false).describe('Accept that no voter may fail afterwards') }),
    answers: { 204: { description: 'The change is committed' }, 409: refused },
    handle: async ({ client, params, query, signal }) => {
      await client.removeServer(params.text('peer'), { ...query, signal })
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/leader',
    tag,
    summary: 'Hand the leadership over to another voter',
    admin: true,
    body: z.strictObject({ peer: z.string().optional().describe('The new leader. Default: the voter with the most complete log') }),
    answers: { 204: { description: 'Another voter leads' }, 409: refused },
    handle: async ({ client, body, signal }) => {
      await client.transferLeadership(body.peer, { signal })
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/namespace',
    tag,
    summary: 'Delete the namespace with all its data, on all members. This cannot be undone',
    admin: true,
    query: z.strictObject({ confirm: z.string().describe('The name of the namespace, as a confirmation') }),
    answers: { 204: { description: 'The deletion is committed. Later requests for the namespace get 404' }, 409: refused },
    handle: async ({ client, namespace, query: { confirm }, signal }) => {
      if (confirm !== namespace) throw new InvalidArgumentError(`${namespace} was not deleted: confirm must be its name`)
      await client.destroy({ signal })
      return noContent()
    }
  })
]
