import { printLines, table, toJson } from '../output.js'
import { reach, rights } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { Command, Handler } from '../command.js'
import type { Role } from '../../api/api.js'

const NAMED_SCOPES = ['queue', 'lock', 'log', 'config'] as const

const showPolicy: Handler = async (client, _parsed, { signal, output, json }) => {
  const { admission, authorized, roles, removed = [] } = await client.policy({ signal })
  const plain = roles.map(({ peer, prefix, role }) => ({ peer, prefix: Buffer.from(prefix).toString(), role }))
  if (json) {
    output.out(toJson({ admission: admission ?? null, authorized, roles: plain, removed }))
    return 0
  }
  output.out(`who may join: ${admission === undefined ? 'as the option admission of the leader says' : 'the peers on the allow-list'}`)
  for (const peer of authorized) output.out(`  ${peer}`)
  const rows = plain.map(({ peer, prefix, role }) => [peer, role, prefix === '' ? 'all' : `${prefix}…`])
  if (rows.length > 0) printLines(output, table([['PEER', 'ROLE', 'KEYS'], ...rows]))
  for (const peer of removed) output.out(`removed: ${peer}`)
  return 0
}

const authorizePeer: Handler = async (client, { positionals: [, peer = ''] }, { signal, output, json }) => {
  await client.authorize(peer, { signal })
  output.out(json ? toJson({ authorized: peer }) : `${peer} may join`)
  return 0
}

const deauthorizePeer: Handler = async (client, { positionals: [, peer = ''] }, { signal, output, json }) => {
  await client.deauthorize(peer, { signal })
  output.out(json ? toJson({ deauthorized: peer }) : `${peer} may neither join nor use a role of its own`)
  return 0
}

export const setRole: Handler = async (client, { positionals: [, peer = '', role = ''], ...parsed }, { signal, output, json }) => {
  const named = NAMED_SCOPES.flatMap(kind => parsed.text(kind) === undefined ? [] : [[kind, parsed.text(kind)] as const])
  const [prefix, cron] = [parsed.text('prefix'), parsed.flag('cron')]
  const scope = { ...Object.fromEntries(named), ...(cron ? { cron } : {}), ...(prefix === undefined ? {} : { prefix }) }
  await client.setRole(peer, role as Role | 'default', { signal, ...scope })
  const keys = prefix === undefined ? '' : ` for keys that start with ${prefix}`
  const recipe = cron ? ' for the cron jobs' : named.map(([kind, name]) => ` for the ${kind} ${JSON.stringify(name)}`).join('')
  const result = { peer, role, ...(recipe === '' ? { prefix: '' } : {}), ...scope }
  output.out(json ? toJson(result) : `${peer} has the role ${role}${keys}${recipe}`)
  return 0
}

export const policyCommands = {
  policy: {
    positionals: ['NS'],
    summary: 'show who may join, read and write',
    options: { ...rights, ...reach },
    run: withClient(showPolicy)
  },
  authorize: {
    positionals: ['NS', 'PEER'],
    summary: 'put a peer on the allow-list',
    options: { ...rights, ...reach },
    run: withClient(authorizePeer)
  },
  deauthorize: {
    positionals: ['NS', 'PEER'],
    summary: 'take a peer off the allow-list, delete its roles and remove it from the group',
    options: { ...rights, ...reach },
    run: withClient(deauthorizePeer)
  },
  role: {
    positionals: ['NS', 'PEER', 'ROLE'],
    summary: 'set what a peer may do as a client: none, read, write, admin, or default. The peer "*" stands for all others',
    options: {
      prefix: { type: 'string', value: 'PREFIX', help: 'only for keys that start with this' },
      queue: { type: 'string', value: 'NAME', help: 'only for this queue' },
      lock: { type: 'string', value: 'NAME', help: 'only for this lock' },
      log: { type: 'string', value: 'NAME', help: 'only for this event log' },
      config: { type: 'string', value: 'PROJECT', help: 'only for this project of the configuration' },
      cron: { type: 'boolean', help: 'only for the cron jobs' },
      ...rights,
      ...reach
    },
    run: withClient(setRole)
  }
} as const satisfies Record<string, Command>
