import { scryptSync } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createNode, ExactlyOnce } from 'raftmesh'
import { parseAddress, toMultiaddr } from '../shared/address.js'
import { serveUntilStopped } from '../shared/http-server.js'
import { keepTrying } from '../shared/keep-trying.js'
import { scoresApi } from './api.js'
import { addClusterApi, describeNodes } from './cluster-api.js'
import { decideEncryption, DocumentFiles } from './files.js'
import { nodeId, publicKeyOf } from './identity.js'
import { Browsers } from './live.js'
import { ScoreMachine } from './score-machine.js'
import { Scores } from './scores.js'
import { secretCheck } from './secret.js'
import { createCredentials, peerOfCertificate } from './tls.js'
import type { X509Certificate } from 'node:crypto'
import type { Ed25519PrivateKey, PrivateKey } from '@libp2p/interface'
import type { Cluster } from 'raftmesh'
import type { Listener } from '../shared/listener.js'
import type { Options, RaftOptions } from './options.js'

/** Runs one node of a cluster until the process is stopped. */
export async function runMember ({ addr, data }: Options, options: RaftOptions): Promise<void> {
  const { secret, bootstrap, httpAddr, clusterAddr } = options
  for (const warning of options.warnings) console.warn(`[Raft] Warning: ${warning}`)
  const deriveKey = (purpose: string): Buffer => scryptSync(secret, `scores/${purpose}`, 32)
  const isSecret = secretCheck(secret)

  const encrypt = await decideEncryption(data, options.encrypt ?? (options.isNew ? true : undefined))
  const files = new DocumentFiles(data, deriveKey('files'), encrypt)
  // Both before the cluster writes there.
  const existing = bootstrap ? await files.read() : undefined
  await files.protect(options.isNew)
  const browsers = new Browsers(isSecret)
  const machine = new ScoreMachine(files, {
    document: change => { browsers.send(change) },
    nodes: () => { showCluster() },
    log: line => { console.log(`[FSM] ${line}`) }
  })

  await using node = await createNode({
    dataDir: options.volume,
    listen: [toMultiaddr(options.bind)],
    announce: options.advertise === undefined ? [] : [toMultiaddr(options.advertise)],
    // libp2p hands the key of the node only to its services.
    libp2p: { services: { nodeKey: ({ privateKey }: { privateKey: PrivateKey }) => privateKey } }
  })
  const id = nodeId(node.peerId)
  console.log(`[Raft] This is node ${id} with the public key ${publicKeyOf(node.peerId)}`)
  const hosts = [new URL(httpAddr).hostname, parseAddress(addr).host]
  const credentials = await createCredentials(node.libp2p.services['nodeKey'] as Ed25519PrivateKey, id, hosts)
  await writeFile(join(options.volume, 'node.crt'), credentials.cert)

  const cluster = await node.join('/raft/scores', {
    machine: new ExactlyOnce(machine),
    bootstrap: bootstrap ? { mode: 'founders', founders: [node.peerId], timeout: 1_000 } : { mode: 'join' },
    encryptionKey: deriveKey('cluster'),
    admission: 'allow-list',
    // Long enough for a request to wait until a new node has joined.
    timeouts: { request: 30_000 }
  })
  const isFresh = (): boolean => !bootstrap && cluster.clusterId === undefined
  if (isFresh()) {
    await files.protect(true)
    console.log('[Raft] Waiting to be added to a cluster. The first node of a cluster needs --raft-bootstrap')
  }
  logChanges(cluster)
  const scores = new Scores(cluster)

  /** Takes in the files of the first node, and tells the others the address of this one, which may have changed. */
  async function settle (signal: AbortSignal): Promise<void> {
    await cluster.waitForLeader({ signal })
    await cluster.barrier({ signal })
    if (existing !== undefined && !machine.hasIngested) await scores.ingest(existing)
    await files.setAsideOthers(() => machine.documents)
    if (machine.nodes[id]?.httpAddr !== httpAddr) await scores.execute({ type: 'register', node: { id, httpAddr } })
  }

  /** A fresh node has no list of keys yet, and trusts on first use. */
  function acceptsClient (certificate: X509Certificate | undefined): boolean {
    const peer = peerOfCertificate(certificate)
    if (peer === undefined) return false
    if (isFresh() || cluster.members().some(member => member.peer.equals(peer))) return true
    if (cluster.policy().authorized.includes(peer.toString())) return true
    console.log(`[Raft] Refused a connection from node ${nodeId(peer)}: its key is not authorized`)
    return false
  }

  function describeCluster (): object { return { nodes: describeNodes({ node, cluster, machine }) } }
  function showCluster (): void { browsers.sendToOperators(describeCluster) }

  const app = scoresApi({
    tokenKey: deriveKey('tokens').toString('hex'),
    // raftmesh passes the action on to the leader, with the name of the caller.
    act: async (user, action) => { await scores.execute({ type: 'action', user, action }) },
    latest: async () => {
      await cluster.barrier()
      return machine.documents
    }
  })
  addClusterApi(app, { node, cluster, machine, isSecret, credentials })
  app.get('/api/live', browsers.route(() => ({ games: Object.values(machine.documents.games) }), describeCluster))
  for (const event of ['leader', 'members'] as const) cluster.addEventListener(event, showCluster)
  for (const event of ['peer:connect', 'peer:disconnect'] as const) node.libp2p.addEventListener(event, showCluster)

  const addresses: Listener[] = [{ address: addr, tls: credentials }]
  if (clusterAddr !== undefined) addresses.push({ address: clusterAddr, tls: { ...credentials, acceptsClient, isRequired: options.clusterTlsOnly } })
  await serveUntilStopped({
    app,
    addresses,
    cluster,
    webSockets: browsers.server,
    background: async signal => { await keepTrying('register this node', async () => { await settle(signal) }, signal) }
  })
}

function logChanges (cluster: Cluster): void {
  cluster.addEventListener('state', ({ detail: { state } }) => { console.log(`[Raft] State: ${state}`) })
  cluster.addEventListener('leader', ({ detail: { leader, term } }) => {
    console.log(`[Raft] Leader in term ${term}: ${leader === undefined ? 'none' : nodeId(leader)}`)
  })
  // The event also reports changes that this line does not show, such as a new address.
  let last = ''
  cluster.addEventListener('members', ({ detail: { members } }) => {
    const line = `[Raft] Members: ${members.map(({ peer, voter }) => `${nodeId(peer)} (${voter ? 'voter' : 'non-voter'})`).join(', ')}`
    if (line !== last) console.log(line)
    last = line
  })
}
