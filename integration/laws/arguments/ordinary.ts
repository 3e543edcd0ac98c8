/** Values that programs pass every day. The patterns match paths such as `Queue.push options.delay`, and the first match counts. */
import { Readable } from 'node:stream'
import { EXISTING, machine } from './targets.js'
import type { Form } from './declared.js'
import type { Scene } from './targets.js'

type Table = ReadonlyArray<readonly [path: RegExp, value: (scene: Scene) => unknown]>

const SECRET = 'a secret that is long enough for every option'
const CLUSTER_ID = 'c'.repeat(64)
const HOUR = 3_600_000
const quiet = (): void => {}

/** By the kind of the form, or by the name of its type. Undefined leaves a list or an object to be built from its parts. */
const VALUES: Partial<Record<string, Table>> = {
  string: [
    [/(dataDir|place|backups\.to|restore(All)? options\.from)$/, scene => scene.path()],
    [/(namespace|namespaces\[\]|pool|pools\[\]|keep\[\]|\.pool name)$/, scene => `/raft/${scene.name()}`],
    [/(encryptionKey|encryptionKey\.keys\[\]|KeyRing init|init\.keys\[\]|add secret)$/, ({ world }) => world.encryptionKey],
    [/(operatorToken|accessToken|secret)$/, () => SECRET],
    [/Cron\w*\.(?!add|run)\w+ name$|Config\.(?!create)\w+ (changes\[(?!create)\w+\]\.)?key$/, () => EXISTING],
    [/clusterId$/, () => CLUSTER_ID],
    [/incarnation$/, () => 'a'.repeat(32)],
    [/peers\[\]$/, ({ node }) => node.addresses()[0].toString()],
    [/(peer|peerId|member|old|successor|principal|founders\[\]|Leadership to|drain(ed)? node)$/, ({ node }) => node.peerId.toString()],
    [/listen\[\]$/, () => '127.0.0.1:0'],
    [/(host|proxies\[\])$/, () => '127.0.0.1'],
    [/schedule$/, () => '@yearly'],
    [/timeZone$/, () => 'Europe/Berlin'],
    [/encoding$/, () => 'utf-8'],
    [/\.at$/, () => new Date(Date.now() + HOUR).toISOString()],
    [/keep$/, () => '30d'],
    [/(gateway|serveHttp) \w+\.prefix$/, () => '/mesh'],
    [/\.to$/, () => 'z'],
    [/(value|data|result)$/, () => '1'],
    [/./, scene => scene.name()]
  ],
  number: [
    [/\.at$/, () => Date.now() + HOUR],
    [/bootstrap\.threshold$|jitter$/, () => 0.5],
    [/(port|min|needsVersion)$/, () => 0],
    [/(ttl|ttlMs|limits\.(?!snapshots)\w+|max)$/, () => 1_000],
    [/./, () => 1]
  ],
  boolean: [[/(mdns|useDht|relay|secret|encryptAtRest)$/, () => false], [/./, () => true]],
  function: [[/(entryPoints|findPeers)$/, () => () => []], [/(namespaces)$/, () => () => ({})], [/change$/, () => () => 1], [/./, () => quiet]],
  any: [[/./, () => 1]],
  array: [[/(bootstrap|announce|reports)$/, () => []]],
  Duration: [[/heartbeat$/, () => '100ms'], [/(ttl|age|every|removeAfter|repairAfter|interval)$/, () => '1h'], [/./, () => 5_000]],
  Size: [[/\.key$/, () => 1_024], [/(append|value|command)$/, () => '2MiB'], [/./, () => '16MiB']],
  Uint8Array: [
    [/(Key|keys\[\]|init|secret)$/, () => crypto.getRandomValues(new Uint8Array(32))],
    [/\.to$/, () => Buffer.from('z')],
    [/ key$/, scene => Buffer.from(scene.name())],
    [/./, () => Buffer.from('1')]
  ],
  Date: [[/./, () => new Date(Date.now() + HOUR)]],
  AbortSignal: [[/./, () => new AbortController().signal]],
  AsyncIterable: [[/./, () => Readable.from([])]],
  PeerId: [[/./, ({ node }) => node.peerId]],
  Multiaddr: [[/./, ({ node }) => node.addresses()[0]]],
  KeyRing: [[/./, ({ world }) => new world.raftmesh.KeyRing(world.encryptionKey)]],
  Logger: [[/./, () => ({ debug: quiet, info: quiet, warn: quiet, error: quiet })]],
  StateMachine: [[/./, machine]],
  StandardSchema: [[/./, () => ({ '~standard': { version: 1, vendor: 'none', validate: (value: unknown) => ({ value }) } })]],
  ...Object.fromEntries(['Record', 'Libp2pOptions'].map(name => [name, [[/./, () => ({})]]])),
  GatewayNode: [[/./, ({ node }) => node]],
  ...Object.fromEntries(['KeyValue', 'Pick', 'CommandTarget'].map(name => [name, [[/./, ({ world }: Scene) => world.handle()]]])),
  StoredBackup: [[/./, () => ({ namespace: '/raft/none', clusterId: CLUSTER_ID, name: 'none' })]]
}

/** The fields that the manual asks for beside another. A path that ends with the dot stands for the object itself. */
const BESIDE: Table = [
  [/(deleteRange options|\[deleteRange\])\.(?!(key|prefix|from|to|all)$)\w*$/, () => ({ prefix: 'deleted/' })],
  [/compare\[\]\.(key)?$/, () => ({ exists: true })],
  [/compare\[\]\.\w+\.$/, () => ({ is: 1 })],
  [/\.(join|pool) options\.\w*$/, ({ world }) => ({ encryptionKey: world.encryptionKey })],
  [/\[increment\]\.min$/, () => ({ by: 1 })],
  [/\.(keep|keepDead)\.\w*$| keep\.\w*$/, () => ({ count: 10, age: '1d' })],
  [/FinishedItems\.list options\.before$/, () => ({ newest: true })],
  [/migrateNode options\.\w*$/, () => ({ keep: ['/raft/kept'] })],
  [/bootstrap\.expect$/, () => ({ mode: 'expect' })],
  [/bootstrap\.founders$/, () => ({ mode: 'founders' })],
  [/join options\.(machineVersion|query)$/, () => ({ machine: machine() })],
  [/client options\.(trust|operatorToken)$/, ({ node }) => ({ peers: node.addresses() })],
  [/gateway options\.admin$|serveHttp \w+\.admin$/, () => ({ secret: SECRET })],
  [/createNode options\.(relay|waitForDataDir)$/, scene => ({ dataDir: scene.path(), listen: ['127.0.0.1:0'] })],
  [/\.maxAge$/, () => ({ consistency: 'bounded' })]
]

export function ordinaryOf (path: string, form: Form, scene: Scene): unknown {
  return VALUES[form.kind === 'named' ? form.name : form.kind]?.find(([pattern]) => pattern.test(path))?.[1](scene)
}

export function besideOf (path: string, scene: Scene): object {
  return Object.assign({}, ...BESIDE.filter(([pattern]) => pattern.test(path)).map(([, fields]) => fields(scene))) as object
}

/** Options whose absence would open or delete something, or that the option beside them needs. An unset variable is refused. */
export const NEEDS_A_VALUE = new RegExp([
  '(encryptionKey|accessToken|secret|admission|peers)',
  '(version|expectedVersion|expectedIndex|compare|min|max|states)', 'migrateNode options\\.keep', 'bootstrap\\.(expect|founders)',
  'compare\\[\\]\\..*', '(deleteRange options|\\[deleteRange\\])\\.(key|prefix|from|to|all)', 'setQuota limits\\.\\w+'
].map(pattern => `\\b${pattern}$`).join('|'))

/** The places that get no ordinary value here, by the reason. */
export const NO_ORDINARY: Record<string, RegExp> = {
  'the call ends or restricts an object that the run needs':
    /^(Cluster|Client|\w*Raft|\w+Node|Pool)\.(close|destroy|drain|leave|leaveAll|shutdown|stop|setQuota|setRole|transferLeadership) /,
  'it needs a state machine of the program': /^(Cluster|Client)\.(apply|query|raiseMachineVersion) |openCommandSession /,
  'only some calls of a client take it, as its documentation says': /options\.peer$|ing\.peer$/,
  'the nodes of the world can be reached by others, so they need options': /\.(join|pool) (namespace|name|options)$/,
  'the node of a client hosts no namespace': /^Client\.joinVoter /,
  'it needs another machine': /createNode options\.(bootstrap|announce)\[\]$/,
  'the mode needs a further option': /bootstrap\.mode$/,
  'it needs a file, a key or a report that exists':
    /\.(tls|tlsFiles)\b|\.(current|privateKey|store)$|reports\[\]$|^KeyRing\.(use|drop) |^Backups\.(read|verify) /,
  'its type depends on the call': /^JsonView\.txn txn\.(then|else)$/
}
