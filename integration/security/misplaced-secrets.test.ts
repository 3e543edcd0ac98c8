import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { inspect } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { commands, execute, parseCommand } from '../../src/cli/args.js'
import { errorLines } from '../../src/cli/output.js'
import { streamOutput } from '../../src/cli/stream-output.js'
import { createNode } from '../../src/index.js'
import { HIDDEN, hideSecrets } from '../../src/secrets.js'
import { spawnNode } from '../../src/spawn/index.js'
import { PASSPHRASE, repeats, SECRETS } from '../../test/support/made-up-secrets.js'
import type { AddressInfo } from 'node:net'
import type { CommandSpec } from '../../src/cli/command.js'

const TYPO = 'tpyo!'
const NS = '/raft/orders'
const home = process.cwd()
let directory: string
let count = 0
/** All errors, warnings and log lines of the running test. */
let said: string[] = []
const say = (what: unknown): void => { said.push(typeof what === 'string' ? what : inspect(what, { depth: 9 })) }
const logger = { debug: say, info: say, warn: say, error: say }

// A secret in the place of a path is a relative path.
beforeAll(async () => {
  process.chdir(directory = await mkdtemp(join(tmpdir(), 'raftmesh-secrets-')))
  process.on('warning', say)
})
afterAll(async () => {
  process.off('warning', say).chdir(home)
  await rm(directory, { recursive: true, force: true })
})
afterEach(() => { vi.unstubAllEnvs() })

type Places = Record<string, (value: never) => unknown>

/** Puts a typo and each secret into each place. Expects that no secret is repeated, and returns the places that show the typo. */
async function tryAll (places: Places, secrets: readonly string[]): Promise<string[]> {
  const [leaks, showing]: string[][] = [[], []]
  for (const [name, place] of Object.entries(places)) {
    for (const value of [TYPO, ...secrets]) {
      said = []
      await (async () => await place(value as never))().catch(say)
      // Node emits warnings in a later tick.
      await setImmediate()
      if (value === TYPO && said.some(text => text.includes(TYPO))) showing.push(name)
      const lines = said.flatMap(text => text.split('\n'))
      leaks.push(...lines.filter(line => secrets.some(secret => repeats(line, secret))).map(line => `${name}: ${line}`))
    }
  }
  expect(leaks).toEqual([])
  return showing
}

/** Returns a place for each option. `a.b` is a nested option, and `a[]` a list. */
function optionsOf (what: string, names: string, call: (options: object) => unknown): Places {
  const nest = (inner: unknown, name: string): unknown => name.endsWith('[]') ? { [name.slice(0, -2)]: [inner] } : { [name]: inner }
  return Object.fromEntries([
    [`${what} options`, call],
    [`${what} name of an option`, (value: string) => call({ [value]: true })],
    ...names.split(/\s+/).map(name => [`${what} ${name}`, (value: string) => call(name.split('.').reduceRight(nest, value) as object)])
  ]) as Places
}

describe.each([['createNode', createNode], ['spawnNode', spawnNode as unknown as typeof createNode]])('a secret in the wrong place of %s', (kind, start) => {
  it('is not repeated for an option of the node', async () => {
    // Each try of spawnNode starts a process, which runs the same checks.
    const [names, secrets] = kind === 'spawnNode'
      ? ['bootstrap[] logger', [SECRETS.key]]
      : ['name dataDir logger listen listen[] announce[] bootstrap bootstrap[] privateKey mdns relay limits diskReserve', Object.values(SECRETS)]
    const places = optionsOf('node', names, async options => { await (await start(typeof options === 'string' ? options : { logger, ...options })).stop() })
    expect(await tryAll(places, secrets)).toEqual(expect.arrayContaining(['node options', 'node bootstrap[]', 'node logger']))
  })

  it('is not repeated in any form if its type is wrong, or it is no fixed word or address', async () => {
    await using node = await start({ dataDir: `${kind}-forms`, listen: ['127.0.0.1:0'], logger })
    const places: Places = {
      serveHttp: value => node.serveHttp(value),
      join: value => node.join(NS, value),
      client: value => node.client(NS, value),
      admission: admission => node.join(NS, { admission }),
      encryptAtRest: encryptAtRest => node.join(NS, { encryptAtRest }),
      peers: peers => node.client(NS, { peers }),
      peer: peer => node.client(NS, { peers: [peer] })
    }
    const secrets = [PASSPHRASE, hash('sha256', 'unused'), SECRETS.key.slice(0, 16), SECRETS.standardKey.slice(0, 32)]
    expect(await tryAll(places, secrets)).toEqual(Object.keys(places))
    for (const typo of [node.peerId.toString().slice(1), 'node1.example.invalid', '/ip4/127.0.0.1/tpc/4001', 'a-long-host-name:99999']) {
      await expect(async () => await places.peer(typo as never)).rejects.toThrow(typo)
    }
  })

  it('is not repeated by a call', async () => {
    // Not 64 digits, which would be a valid id of a cluster.
    const [operatorToken, secret] = ['operator', 'gateway'].map(use => hash('sha384', kind + use))
    await using node = await start({ dataDir: kind, listen: ['127.0.0.1:0'], logger, operatorToken })
    const cluster = await node.join(NS, { bootstrap: { mode: 'expect', expect: 1 } })
    const { url } = await node.serveHttp({ secret })
    const get = async (path: string, bearer = secret): Promise<void> => {
      say(await (await fetch(new URL(path, url), { headers: { authorization: `Bearer ${bearer}` } })).text())
    }
    const places: Places = {
      'join': value => node.join(value),
      'client': value => node.client(value),
      'pool': value => node.pool(value),
      ...optionsOf('join', `admission encryptAtRest clusterId preset role machine bootstrap timeouts.request backups
        encryptionKey.key encryptionKey.keys operatorToken`, options => node.join('/raft/other', options)),
      'founders': value => node.join('/raft/other', { bootstrap: { mode: 'founders', founders: [value] } }),
      'current': current => node.join('/raft/other', { encryptionKey: { keys: [SECRETS.key], current } }),
      ...optionsOf('client', 'peers peers[] trust clusterId accessToken[]', options => node.client('/raft/other', options)),
      ...optionsOf('pool', 'replicas directory directory.admission directory.clusterId', options => node.pool('/raft/pool', options)),
      // Without TLS, a host is refused before it is resolved.
      ...optionsOf('serveHttp', 'host port tls tlsFiles admin namespaces[] pools[] proxies[] secret[]', options => node.serveHttp(options)),
      'tls': value => node.serveHttp({ tls: { cert: value, key: value } }),
      'tlsFiles': value => node.serveHttp({ tlsFiles: { cert: value, key: value } }),
      ...optionsOf('set', 'lease ttl version', options => cluster.set('a', 'b', options)),
      'key': value => cluster.set(value, 'b', { version: 7 }),
      'ignored option': value => cluster.barrier({ [value]: true }),
      'authorize': value => cluster.authorize(value),
      'deauthorize': value => cluster.deauthorize(value),
      'HTTP bearer': value => get('/v1/status', value),
      'HTTP path': (value: string) => get(`/v1/${value}`),
      'HTTP parameter': (value: string) => get(`/v1/status?token=${value}`)
    }
    expect(await tryAll(places, [...Object.values(SECRETS), operatorToken, secret]))
      .toEqual(expect.arrayContaining(['join', 'current', 'join clusterId', 'client peers[]', 'tlsFiles', 'key', 'authorize', 'HTTP path']))
  })
})

describe('a secret in the wrong place of the command line', () => {
  /** Flags without which a command would not look at another flag. */
  const NEEDED: Array<[RegExp, Record<string, string | undefined>]> = [
    [/ peer$/, { data: undefined }],
    [/^start (http|secret)-/, { http: '127.0.0.1:0' }],
    [/^start http-(cert|key)/, { 'http-cert': 'a', 'http-key': 'a' }],
    [/^start (replicas|pool-|repair-)/, { pool: '/raft/pool' }],
    [/^start backup-/, { 'backup-to': 'backups' }],
    [/^cron add/, { delivery: 'at-most-once' }],
    [/^cron add (?!every|at)/, { schedule: '0 0 1 1 *' }],
    [/^restore/, { namespace: NS, data: 'restored' }],
    [/^migrate/, { keep: NS }]
  ]

  /** Runs a command in this process. Its results are data, but the output of `start` is a log. */
  async function run (argv: string[], env: NodeJS.ProcessEnv = {}): Promise<void> {
    const stop = new AbortController()
    const [stdout, stderr] = [new PassThrough({ encoding: 'utf8' }).resume(), new PassThrough({ encoding: 'utf8' }).on('data', say)]
    if (argv[0] === 'start') stdout.on('data', say).on('data', () => { stop.abort() })
    // These commands never end, and print nothing if their arguments are valid.
    const signal = /^(watch|cron run|queue work)/.test(argv.join(' ')) ? AbortSignal.timeout(100) : stop.signal
    const output = streamOutput({ stdout, stderr }, say)
    try {
      const parsed = parseCommand(argv, env)
      if ('command' in parsed) await execute(parsed, { signal, output })
    } catch (error) {
      for (const line of [...errorLines(error, false), ...errorLines(error, true)]) output.err(line)
    }
  }

  it('is not repeated for any flag, variable or argument', async () => {
    await using node = await createNode({ dataDir: 'cli', listen: ['127.0.0.1:0'], logger })
    await (await node.join(NS, { bootstrap: { mode: 'expect', expect: 1 } })).set('a', '1')
    await writeFile('a', '{}', { mode: 0o600 })
    const places: Places = { command: value => run([value]), flag: (value: string) => run(['status', `--${value}`]) }
    const valid: Record<string, string> = { NS, POOL: '/raft/pool', PEER: node.peerId.toString(), STATE: 'ready', ROLE: 'read', ID: '1' }
    // `dev` would listen on a fixed port.
    for (const [name, { options, positionals, rest }] of Object.entries<CommandSpec>(commands).filter(([name]) => name !== 'dev')) {
      const line = (flags: Record<string, string | undefined>, given: Record<string, string> = {}): string[] => {
        const usual = name === 'start' ? { data: `start-${count++}`, namespace: NS, listen: '127.0.0.1:0' } : { data: 'cli' }
        const needed = NEEDED.flatMap(([pattern, more]) => pattern.test(`${name} ${Object.keys(flags).join()}`) ? Object.entries(more) : [])
        const all = Object.entries({ ...usual, ...Object.fromEntries(needed), ...flags }).filter(([flag, value]) => flag in options && value !== undefined)
        return [
          ...name.split(' '), ...positionals.map(each => given[each] ?? valid[each] ?? 'a'),
          ...all.map(([flag, value]) => `--${flag}=${value}`), ...rest === undefined ? [] : ['--', process.execPath, '-e', '']
        ]
      }
      // Commands share the code of a flag, so the first one that has it stands for all.
      for (const [flag, { env, value: form = '' }] of Object.entries(options)) {
        places[`--${flag} ${form}`] ??= value => run(line({ [flag]: value }))
        if (env !== undefined) places[env] ??= value => run(line({ [flag]: undefined }), { [env]: value })
      }
      for (const each of positionals) places[`${name.split(' ')[0]} ${each}`] ??= value => run(line({}, { [each]: value }))
    }
    const showing = await tryAll(places, Object.values(SECRETS))
    expect(showing).toEqual(expect.arrayContaining(['command', 'flag', '--key-file FILE', 'RAFTMESH_PEER', 'get NS', '--timeout MS']))
    expect(showing.length).toBeGreaterThan(Object.keys(places).length * 0.7)
  })

  it('is not suspected in the name after which a listing goes on', async () => {
    await using node = await createNode({ dataDir: 'listing', listen: ['127.0.0.1:0'], logger })
    await (await node.join(NS, { bootstrap: { mode: 'expect', expect: 1 } })).ready()
    const names = ['a', 'b'].map(text => text + hash('sha256', text, 'base64url'))
    for (const name of names) await run(['queue', 'push', NS, name, 'item', '--data=listing'])
    await run(['queue', 'ls', NS, '--limit=1', '--data=listing'])
    expect(said.join()).toContain(`--after=${names[0]}`)
  })

  it('is not suspected in the addresses and namespaces of JSON, but in its other fields', async () => {
    const [namespace, host] = [`/raft/${hash('sha256', 'a tenant', 'base64url')}`, 'Shop-LoadB-1X7KQ9ZP4TRW2-Vb3nF8sLd0YhJ6uC5aGm.invalid']
    expect([namespace, host].map(hideSecrets).filter(text => text.includes(HIDDEN))).toHaveLength(2)
    said = []
    await run(['start', '--json', `--namespace=${namespace}`, '--expect=1', `--data=${SECRETS.key}`, '--listen=127.0.0.1:0', '--admission=open', `--announce=${host}:4001`])
    const events = said.flatMap(text => text.trim().split('\n')).map(line => JSON.parse(line) as object)
    expect(events[0]).toMatchObject({ addresses: [expect.stringContaining(host)], data: expect.stringContaining(HIDDEN) })
    expect(events).toContainEqual(expect.objectContaining({ namespace }))
  })

  it('is not repeated if its file is taken for another', async () => {
    await using node = await createNode({ dataDir: 'files', listen: ['127.0.0.1:0'], logger })
    await (await node.join(NS, { bootstrap: { mode: 'expect', expect: 1 } })).set('a', '1')
    const lines = [
      `txn ${NS} file --data=files`, `import ${NS} file --data=files`,
      'backup verify file', `restore file --data=restored --namespace=${NS}`,
      `migrate --data=restored --keep=${NS} --report=file`, `get ${NS} a --data=files --key-file=file`
    ]
    await tryAll(Object.fromEntries(lines.map(line => [line, async (value: string) => {
      await writeFile('file', `${value}\n`, { mode: 0o600 })
      await run(line.split(' '))
    }])), Object.values(SECRETS))
  })

  it('is not repeated for a setting of S3, even if the server repeats it', async () => {
    await using server = createServer(({ url = '', headers }, response) => {
      const echo = `${decodeURIComponent(url)} ${headers.authorization} ${String(headers['x-amz-security-token'])}`
      response.writeHead(400, { connection: 'close' }).end(`<Error><Code>InvalidArgument</Code><Message>${echo}</Message></Error>`)
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const endpoint = `endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}`
    await writeFile('credentials', '[default]\naws_access_key_id=id\naws_secret_access_key=secret\n')
    const list = async (bucket: string, query = '', env = {}): Promise<void> => {
      const usual = {
        AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: '', AWS_REGION: '', AWS_PROFILE: '',
        AWS_SHARED_CREDENTIALS_FILE: 'credentials'
      }
      for (const [name, value] of Object.entries({ ...usual, ...env })) vi.stubEnv(name, value)
      await run(['backup', 'ls', `--from=s3://${bucket}?${endpoint}&path-style=true${query}`])
    }
    const places: Places = {
      user: (value: string) => list(`id:${value}@bucket`), bucket: value => list(value), prefix: (value: string) => list(`bucket/${value}`)
    }
    for (const name of ['region', 'profile', 'timeout', 'secret']) places[name] = value => list('bucket', `&${name}=${encodeURIComponent(value)}`)
    for (const name of ['AWS_PROFILE', 'AWS_SHARED_CREDENTIALS_FILE']) {
      places[name] = value => list('bucket', '', { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '', [name]: value })
    }
    for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_REGION', 'AWS_SESSION_TOKEN']) places[name] = value => list('bucket', '', { [name]: value })
    // Its own secret, because this process remembers a session token.
    const secrets = ['Zr6MkT1xQb8w/N3VyeH7c/Lp5GdS9uJa2CoW4iXf', 'Xc4Nb7KqT2wYv-9RjL3sHe8MzD_5gUp6AoF1iWkGrVs']
    expect(await tryAll(places, secrets)).toEqual(expect.arrayContaining(['prefix', 'profile', 'timeout', 'AWS_PROFILE']))
  })
})
