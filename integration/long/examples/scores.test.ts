import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { WebSocket } from 'ws'
import { Child } from '../../../test/support/child.js'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { programPath } from '../../../test/support/program.js'
import { get, post } from '../../../examples/shared/request.js'
import { RunningExample } from '../../../test/support/running-example.js'
import { perform } from '../../../examples/scores/actions.js'
import { decideEncryption, DocumentFiles } from '../../../examples/scores/files.js'
import { readOptions } from '../../../examples/scores/options.js'
import { createCredentials } from '../../../examples/scores/tls.js'
import type { Game, Team } from '../../../examples/scores/actions.js'

interface Member { readonly id: string, readonly httpAddr: string, readonly pubKey: string, readonly leader: boolean, readonly voter: boolean }
interface Status { readonly nodeId: string, readonly nodes: readonly Member[] }

const SECRET = { 'X-Raft-Secret': 'supersecret' }
/** For news that arrive within moments, unless the machine is very busy. */
const wait = { timeout: 60_000, interval: 50 }

const gamesOf = async (url: string): Promise<Game[]> => (await get<{ games: Game[] }>(`${url}/api/games`)).games
const homeScore = async (url: string): Promise<number> => (await gamesOf(url)).find(({ id }) => id === 'load')?.score.home ?? 0
const statusOf = async (url: string): Promise<Status> => await get(`${url}/api/cluster/status`, SECRET)

async function logIn (url: string): Promise<Record<string, string>> {
  const { token } = await (await post(`${url}/api/login`, { user: 'test' })).json() as { token: string }
  return { Authorization: `Bearer ${token}` }
}

/** Follows a game as the page does. `score`: what the browser has seen last. */
function openBrowser (url: string, id: string): { score: number, socket: WebSocket } {
  const browser = { score: 0, socket: new WebSocket(`${url.replace('http', 'ws')}/api/live`) }
  browser.socket.on('message', data => {
    const { games = [], document } = JSON.parse(String(data)) as { games?: Game[], document?: Game }
    const game = [...games, document].find(each => each?.id === id)
    if (game !== undefined) browser.score = game.score.home
  })
  return browser
}

const gameOf = (id: string, home = 'A'): Game => ({ id, home, away: 'B', score: { home: 1, away: 0 }, finished: false, plays: [] })

/** Starts a server in a process of its own. `flags`: its command line, without quotes. */
async function startServer (flags: string): Promise<Child<object>> {
  const server = new Child<object>({ name: 'a server', script: programPath('examples/scores/server.js'), args: flags.trim().split(/\s+/) })
  await server.until('its start', ({ event }) => event === 'listening')
  return server
}

/** Runs a test in an empty working directory, where no earlier server has left `data/raft`. */
async function withDirectory (use: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-scores-'))
  const before = process.cwd()
  try {
    process.chdir(directory)
    await use(directory)
  } finally {
    process.chdir(before)
    await rm(directory, { recursive: true })
  }
}

/** Reads the documents that a node has set aside in its only run. */
async function gamesSetAside (data: string): Promise<Game[]> {
  const [run] = await readdir(join(data, 'set-aside'))
  return Object.values((await new DocumentFiles(join(data, 'set-aside', run)).read()).games)
}

describe('scores', () => {
  let example: RunningExample
  beforeAll(async () => {
    example = new RunningExample('scores')
    await example.ready()
  }, 180_000)
  afterAll(async () => { await example.stop() })

  it('answers the requests of the README', async () => {
    const [play, status] = await example.readmeRequests()
    expect(await example.shell(play).ended).toMatch(/{"ok":true}{"games":\[.*{"id":"final",.*"score":{"home":2,"away":3}.*"user":"Bob"/)
    const { nodeId, nodes } = JSON.parse(await example.shell(status).ended) as Status
    expect(nodes).toHaveLength(3)
    expect(nodes.every(({ voter }) => voter)).toBe(true)
    for (const { id, pubKey } of nodes) expect(Buffer.from(pubKey, 'base64').toString('hex', 0, 8)).toBe(id)
    expect(nodes.map(({ id }) => id)).toContain(nodeId)
  })

  it('has taken in the game that the first node had before there was a cluster', async () => {
    const old = expect.objectContaining({ id: 'semi-final', finished: true })
    for (const { url } of example.nodes) await vi.waitFor(async () => { expect(await gamesOf(url)).toContainEqual(old) }, wait)
  })

  it('refuses actions without a token, and management without the secret', async () => {
    const [{ url }] = example.nodes
    expect((await post(`${url}/api/action`, { type: 'finishGame', game: 'final' })).status).toBe(401)
    expect((await fetch(`${url}/api/cluster/status`)).status).toBe(403)
    expect((await post(`${url}/api/cluster/join`, {}, { 'X-Raft-Secret': 'wrong' })).status).toBe(403)
    expect((await post(`${url}/api/action`, { type: 'finishGame', game: '../etc' }, await logIn(url))).status).toBe(400)
  })

  it('sends the topology live only to those who have the secret, and nothing to other sites', async () => {
    const [{ url }] = example.nodes
    const connect = (headers: Record<string, string>): WebSocket => new WebSocket(`${url.replace('http', 'ws')}/api/live`, { headers })
    const next = async (socket: WebSocket): Promise<object> => JSON.parse(String((await once(socket, 'message'))[0])) as object
    await expect(next(connect({ Origin: 'https://example.com' }))).rejects.toThrow('403')

    const page = connect({ Origin: url })
    expect(Object.keys(await next(page))).toEqual(['games'])
    page.send('supersecret')
    expect(await next(page)).toHaveProperty('nodes.length', 3)
    page.send('wrong')
    expect((await once(page, 'close'))[0]).toBe(1_008)

    const program = connect(SECRET)
    expect(await next(program)).toHaveProperty('nodes.length', 3)
    program.send('too long'.repeat(10_000))
    expect((await once(program, 'close'))[0]).toBe(1_009)
    expect((await statusOf(url)).nodes).toHaveLength(3)
  })

  it('says what to check if a node that should join cannot be reached', async () => {
    const [{ url }] = example.nodes
    const [{ pubKey }] = (await statusOf(url)).nodes
    const response = await post(`${url}/api/cluster/join`, { httpAddr: `https://127.0.0.1:${await findFreePorts()}`, pubKey }, SECRET)
    expect(response.status).toBe(502)
    expect(await response.text()).toContain('--cluster-advertise')
    expect((await post(`${url}/api/cluster/join`, { httpAddr: 'ftp://127.0.0.1', pubKey }, SECRET)).status).toBe(400)
  })

  describe('a fourth node with the command line and the requests of Skorekeeper', () => {
    let data: string
    let port: number
    let server: Child<object>
    let pubKey: string
    const own = [gameOf('final', 'Owls'), gameOf('friendly')]

    /** Sends the join request to the first node, whose certificate curl trusts. */
    const add = async (key: string, nonVoter: boolean): Promise<unknown> => JSON.parse(await example.shell(`
      export CURL_CA_BUNDLE=$(echo ${example.directory}/*/node1/raft/node.crt)
      curl -X POST https://${new URL(example.nodes[0].url).host}/api/cluster/join \\
        -H "X-Raft-Secret: supersecret" \\
        -d '{
          "httpAddr": "https://127.0.0.1:${port + 2}",
          "pubKey": "${key}",
          "nonVoter": ${nonVoter}
        }'`).ended)
    /** Asks the cluster address with the certificate of a node that no cluster knows. */
    const askAsStranger = async (): Promise<string> => {
      return await example.shell(`curl -k --cert ${data}/stranger.pem https://127.0.0.1:${port + 2}/api/cluster/node`).ended
    }

    beforeAll(async () => {
      data = await mkdtemp(join(tmpdir(), 'raftmesh-scores-'))
      await new DocumentFiles(data).writeAll({ games: Object.fromEntries(own.map(game => [game.id, game])), teams: {} })
      const { key, cert } = await createCredentials(await generateKeyPair('Ed25519'), 'stranger', [])
      await writeFile(join(data, 'stranger.pem'), key + cert)
      port = await findFreePorts()
      server = await startServer(`--raft --raft-secret supersecret
        --addr 127.0.0.1:${port}
        --raft-advertise 127.0.0.1:${port + 1}
        --cluster-advertise 127.0.0.1:${port + 2}
        --raft-bind 127.0.0.1:${port + 1} --cluster-addr 127.0.0.1:${port + 2} --raft-vol ${data}/node2 --data ${data}`)
      pubKey = (await get<Member>(`http://127.0.0.1:${port + 2}/api/cluster/node`)).pubKey
    })
    afterAll(async () => {
      await server.kill()
      await rm(data, { recursive: true })
    })

    it('trusts any node before it has joined, but no client without a certificate', async () => {
      expect(await askAsStranger()).toContain(pubKey)
      await expect(example.shell(`curl -k https://127.0.0.1:${port + 2}/api/cluster/node`).ended).rejects.toThrow(/curl: \((52|55|56)\)/)
    })

    it('joins as a non-voter, with its own key only', async () => {
      const [other] = (await statusOf(example.nodes[0].url)).nodes
      expect(await add(other.pubKey, true)).toEqual({ error: expect.stringContaining('has another public key') })
      expect(await add(pubKey, true)).toMatchObject({ nodes: expect.arrayContaining([expect.objectContaining({ pubKey, voter: false })]) })
      expect(await gamesOf(`http://127.0.0.1:${port}`)).toEqual(await gamesOf(example.nodes[0].url))
    })

    it('refuses unknown nodes from then on', async () => {
      await expect(askAsStranger()).rejects.toThrow(/curl: \((52|55|56)\)/)
      await vi.waitFor(() => { expect(server.output).toMatch(/\[Raft\] Refused a connection from node \w{16}/) }, wait)
    })

    it('has set aside its own games, and encrypts those of the cluster', async () => {
      await vi.waitFor(() => { expect(server.output.match(/\[FSM\] Set aside/g)).toHaveLength(2) }, wait)
      expect(await gamesSetAside(data)).toEqual(own)
      expect((await readFile(join(data, 'games/semi-final.json'))).includes('Lions')).toBe(false)
      expect(server.output).toContain('[FSM] Applied createGame to games/final')
      // On a busy machine, the node waits long enough before it is added to warn of that.
      expect(server.output.split('\n').filter(line => line.includes('Warning') && !line.includes('RAFTMESH_WAITING'))).toEqual([])
    })

    it('gets a vote if the request asks for one', async () => {
      expect(await add(pubKey, false)).toMatchObject({ nodes: Array.from({ length: 4 }, () => ({ voter: true })) })
    })

    it('becomes a non-voter again, and stops', async () => {
      expect(await add(pubKey, true)).toMatchObject({ nodes: expect.arrayContaining([expect.objectContaining({ pubKey, voter: false })]) })
      expect((await server.kill('SIGTERM')).code).toBe(0)
    })
  })

  it('counts each point once and shows it to all browsers, while the leader is killed', async () => {
    const nodes = example.nodes
    const leader = (await statusOf(nodes[0].url)).nodes.find(node => node.leader)
    const killed = nodes.find(({ url }) => url === leader?.httpAddr) as typeof nodes[0]
    const others = nodes.filter(node => node !== killed).map(({ url }) => url)
    // Every node accepts the token, whichever has issued it.
    const caller = await logIn(others[0])
    expect((await post(`${others[0]}/api/action`, { type: 'createGame', game: 'load', home: 'A', away: 'B' }, caller)).status).toBe(200)
    const browsers = others.map(url => openBrowser(url, 'load'))
    const { writes, back } = await example.killDuringWrites(killed, async url => {
      return await post(`${url}/api/action`, { type: 'score', game: 'load', team: 'home', points: 1 }, caller)
    })

    try {
      await back

      const acknowledged = writes.acknowledged.length
      const scores = await vi.waitFor(async () => {
        const all = await Promise.all(nodes.map(async ({ url }) => await homeScore(url)))
        expect(new Set(all).size).toBe(1)
        expect(all[0]).toBeGreaterThanOrEqual(acknowledged)
        return all
      }, wait)
      expect(scores[0]).toBeLessThanOrEqual(acknowledged + writes.unknown.size)
      await vi.waitFor(() => { expect(browsers.map(({ score }) => score)).toEqual([scores[0], scores[0]]) }, wait)
    } finally {
      for (const { socket } of browsers) socket.close()
    }
  })

  it('stops at Ctrl-C', async () => { expect(await example.stop()).toBe(0) })
})

describe('a server without --raft', () => {
  it('runs standalone, and its files are taken in at the first bootstrap', async () => {
    await withDirectory(async () => {
      // Together, they exceed the size of a command.
      const large = ['a', 'b', 'c'].map(id => gameOf(id, id.repeat(1_500_000)))
      await new DocumentFiles('data').writeAll({ games: Object.fromEntries(large.map(game => [game.id, game])), teams: {} })
      const port = await findFreePorts()
      const url = `http://127.0.0.1:${port}`
      let server = await startServer(`--addr 127.0.0.1:${port}`)
      try {
        const create = { type: 'createGame', game: 'solo', home: 'A', away: 'B' }
        expect((await post(`${url}/api/action`, create, await logIn(url))).status).toBe(200)
        expect((await post(`${url}/api/action`, create, await logIn(url))).status).toBe(409)
        expect((await fetch(`${url}/api/cluster/status`, { headers: SECRET })).status).toBe(501)
        await server.kill()

        server = await startServer(`--raft --raft-bootstrap --raft-secret supersecret
          --addr 127.0.0.1:${port}
          --raft-advertise 127.0.0.1:${port + 1}
          --cluster-advertise 127.0.0.1:${port + 2}
          --raft-bind 127.0.0.1:${port + 1} --cluster-addr 127.0.0.1:${port + 2} --raft-vol data/node1 --cluster-tls-only`)
        await vi.waitFor(() => { expect(server.output).toContain(`is at https://127.0.0.1:${port + 2}`) }, wait)
        expect((await gamesOf(url)).map(({ id }) => id).sort()).toEqual(['a', 'b', 'c', 'solo'])
        expect(server.output).not.toContain('Set aside')
        expect((await fetch(`http://127.0.0.1:${port + 2}/api/games`)).status).toBe(400)
      } finally {
        await server.kill()
      }
    })
  })
})

describe('the command line', () => {
  const secret = ['--raft-secret', 's']

  it('implies --raft by a flag of the cluster, by RAFT_SECRET or by Raft data', async () => {
    await withDirectory(async data => {
      expect(readOptions(['--data', data]).raft).toBeUndefined()
      expect(readOptions(secret).raft).toBeDefined()
      expect(readOptions([], 's').raft).toBeDefined()
      for (const flag of ['--raft', '--raft-bootstrap', '--cluster-addr=:1', '--encrypt']) expect(() => readOptions([flag])).toThrow('--raft-secret')
      await new DocumentFiles(join(data, 'raft')).markUnreplicated()
      expect(() => readOptions(['--data', data])).toThrow('has Raft data')
      expect(readOptions([...secret, '--raft-vol', join(data, 'raft')]).raft?.isNew).toBe(false)
    })
  })

  it('warns of missing advertise flags', () => {
    expect(readOptions(secret).raft?.warnings).toEqual([expect.stringMatching(/^--raft-advertise/), expect.stringMatching(/^--cluster-advertise/)])
  })

  it('opens port 9090 for mutual TLS if the node advertises it', () => {
    expect(readOptions([...secret, '--cluster-advertise', 'api1.example.com:9090']).raft)
      .toMatchObject({ clusterAddr: ':9090', clusterTlsOnly: true, httpAddr: 'https://api1.example.com:9090' })
    expect(readOptions(secret).raft).toMatchObject({ clusterAddr: undefined, httpAddr: 'http://127.0.0.1:8080' })
  })
})

describe('the files of the documents', () => {
  it('can be read only with the key, if there is one', async () => {
    await withDirectory(async directory => {
      const team: Team = { id: 'lions', name: 'Lions', players: ['Ann'] }
      const files = new DocumentFiles(directory, Buffer.alloc(32, 1))
      files.save({ collection: 'teams', document: team })
      await files.saved()
      expect(await files.read()).toEqual({ games: {}, teams: { lions: team } })
      await expect(new DocumentFiles(directory).read()).rejects.toThrow('is encrypted: start with the --raft-secret')
      await expect(new DocumentFiles(directory, Buffer.alloc(32, 2)).read()).rejects.toThrow('encrypted with another secret')
    })
  })

  it('stay plain or encrypted until a flag changes that', async () => {
    await withDirectory(async directory => {
      const decisions: boolean[] = []
      for (const choice of [undefined, true, undefined, false, undefined]) decisions.push(await decideEncryption(directory, choice))
      expect(decisions).toEqual([false, true, true, false, false])
    })
  })

  it('are set aside also if the new node restarts before the cluster writes', async () => {
    await withDirectory(async directory => {
      const before = new DocumentFiles(directory)
      await before.writeAll({ games: { g: gameOf('g', 'Owls') }, teams: {} })
      await before.protect(true)
      const after = new DocumentFiles(directory)
      await after.protect(false)
      await after.writeAll({ games: { g: gameOf('g') }, teams: {} })
      expect(await gamesSetAside(directory)).toEqual([gameOf('g', 'Owls')])
    })
  })
})

describe('the rules of a game', () => {
  it('refuse actions on a game that is over or does not exist', () => {
    const game: Game = { id: 'g', home: 'A', away: 'B', score: { home: 1, away: 0 }, finished: false, plays: [] }
    const score = { type: 'score', game: 'g', team: 'away', points: 2 } as const
    const change = perform(score, { games: { g: game }, teams: {} }, 'ann', 7)
    expect(change).toMatchObject({ document: { score: { home: 1, away: 2 }, plays: [{ user: 'ann', time: 7 }] } })
    expect(perform(score, { games: { g: { ...game, finished: true } }, teams: {} }, 'ann', 7)).toBe('The game g is over')
    expect(perform(score, { games: {}, teams: {} }, 'ann', 7)).toBe('There is no game g')
  })
})
