// @ts-check
// The folders of src/ in the order in which they may import each other. scripts/lint-imports.js checks every import against this file.

/**
 * The layers, the lowest first. A layer may import `secrets.ts`, `errors.ts`, `base/` and the layers in its `uses`.
 *
 * `rooms` lists the folders of a layer, the lowest first. A file may import from its own room and from those before it. `.` is the layer's
 * own folder. An entry point, such as `index.ts`, is a room of its own.
 *
 * @type {Record<string, { uses: string[], rooms?: string[] }>}
 */
export const layers = {
  'secrets.ts': { uses: [] },
  'errors.ts': { uses: [] },
  'raft': { uses: [] },
  'base': { uses: ['raft'], rooms: ['async', '.', 'memory', 'load'] },
  'crypto': { uses: [] },
  'libp2p': { uses: [] },
  'storage': { uses: ['raft', 'crypto'], rooms: ['.', 'directory', 'at-rest', 'group', 'node/journal', 'node/level-files', 'node', 'index.ts'] },
  'wire': {
    uses: ['raft', 'crypto', 'libp2p', 'storage'],
    rooms: ['.', 'stream', 'link/pb', 'link', 'command/pb', 'command', 'index.ts']
  },
  'machine': {
    uses: ['raft', 'storage'],
    rooms: ['kv/commands', '.', 'kv/rules', 'kv/definitions', 'kv/history', 'kv/rows', 'kv/store', 'kv', 'index.ts']
  },
  'engine': { uses: ['raft', 'crypto', 'storage', 'wire', 'machine'], rooms: ['loop', 'snapshots', 'group', '.'] },
  'lineage': { uses: ['raft', 'wire'] },
  'formation': { uses: ['raft', 'crypto', 'wire'], rooms: ['pb', 'pure', '.'] },
  'backup': { uses: ['raft', 'lineage', 'crypto', 'storage', 'machine'], rooms: ['.', 'store'] },
  'recipes': { uses: ['machine'], rooms: ['key-value.ts', 'shared', 'lock', 'queue', 'cron', 'config', 'event-log', 'import', '.'] },
  'api': { uses: ['raft', 'crypto', 'storage', 'wire', 'machine', 'engine', 'formation', 'backup', 'recipes'] },
  'pool': { uses: ['raft', 'crypto', 'backup', 'recipes', 'api'], rooms: ['.', 'restore', 'workers', 'pool.ts'] },
  'protocol': { uses: ['raft', 'lineage', 'crypto', 'wire', 'machine', 'engine', 'formation', 'recipes', 'api'] },
  'access': { uses: ['raft', 'lineage', 'wire', 'machine', 'formation', 'recipes', 'api', 'protocol'] },
  'net': { uses: ['crypto', 'libp2p', 'storage', 'wire', 'formation', 'api', 'protocol'], rooms: ['peers', 'dht', 'relay/pb', 'relay', 'bootstrap', '.'] },
  'handle': { uses: ['wire', 'machine', 'recipes', 'api', 'protocol', 'access'], rooms: ['kv-operations.ts', 'json', '.'] },
  'kv-service': { uses: ['raft', 'wire', 'machine', 'engine', 'recipes', 'api', 'protocol', 'access', 'net', 'handle'], rooms: ['leader', 'local'] },
  'client': { uses: ['lineage', 'crypto', 'wire', 'formation', 'backup', 'recipes', 'api', 'protocol', 'access', 'net', 'handle'] },
  'node': {
    uses: [
      'raft', 'lineage', 'crypto', 'libp2p', 'storage', 'wire', 'machine', 'engine', 'formation', 'backup', 'recipes', 'api', 'pool', 'protocol', 'access', 'net',
      'handle', 'kv-service', 'client'
    ],
    rooms: [
      'restore', 'space', 'health', 'backups', 'context', 'leader', 'merge', 'member/member-state.ts', 'member/membership', 'member/damage', 'member/requests',
      'member', 'service'
    ]
  },
  'gateway': {
    uses: ['machine', 'engine', 'recipes', 'api', 'protocol', 'access', 'net', 'handle', 'kv-service', 'node'],
    rooms: ['dashboard', '.', 'endpoints', 'gateway.ts', 'server.ts', 'index.ts']
  },
  'create-node.ts': { uses: ['libp2p', 'storage', 'formation', 'api', 'pool', 'net', 'node', 'gateway'] },
  'offline': {
    uses: ['raft', 'crypto', 'storage', 'wire', 'machine', 'formation', 'backup', 'recipes', 'api', 'access', 'net', 'client', 'node', 'create-node.ts'],
    rooms: ['.', 'migration', 'format-1', 'inspect.ts', 'migrate.ts']
  },
  'handle-types.ts': { uses: ['raft', 'crypto', 'storage', 'wire', 'machine', 'engine', 'recipes', 'api'] },
  'deprecated.ts': { uses: ['crypto', 'recipes'] },
  'index.ts': {
    uses: ['crypto', 'storage', 'machine', 'formation', 'backup', 'recipes', 'api', 'net', 'node', 'create-node.ts', 'offline', 'handle-types.ts', 'deprecated.ts']
  },
  'spawn': { uses: ['crypto', 'recipes', 'api', 'protocol', 'pool', 'access', 'handle', 'kv-service', 'client', 'node', 'create-node.ts', 'handle-types.ts'] },
  'keyv': { uses: ['recipes'] },
  'nestjs': { uses: ['recipes', 'node', 'create-node.ts', 'index.ts', 'spawn'] },
  'node-cron': { uses: ['recipes'] },
  'testing': { uses: ['raft', 'machine', 'recipes', 'api', 'node', 'create-node.ts'] },
  'cli': {
    uses: ['crypto', 'storage', 'wire', 'machine', 'backup', 'recipes', 'api', 'pool', 'protocol', 'handle', 'net', 'client', 'node', 'gateway', 'create-node.ts', 'offline'],
    rooms: ['.', 'commands', 'args.ts', 'help.ts', 'environment.ts', 'main.ts']
  }
}

/**
 * Files and folders that only some others may import. All paths are relative to src/, and match by their beginning.
 *
 * @type {Array<{ path: string, only: string[], why: string }>}
 */
export const fences = [
  ...['tuning', 'noise-shortcuts', 'yamux-shortcuts', 'guarded-muxers'].map(name => {
    return { path: `libp2p/${name}.ts`, only: ['libp2p/'], why: 'get patches from libp2p/patches.ts, which has their switch' }
  }),
  {
    path: 'base/memory/free.ts',
    only: ['wire/', 'storage/', 'libp2p/', 'crypto/aead.ts', 'machine/kv/store/kv-tables.ts'],
    why: 'a freed buffer reads as empty, without an error'
  },
  { path: 'offline/format-1/', only: ['offline/format-1/', 'offline/migrate.ts'], why: 'only the migration reads format 1' },
  { path: 'client/', only: ['client/', 'node/service/', 'offline/', 'spawn/', 'cli/'], why: 'a member does not know clients: the assembly gives it one' },
  { path: 'wire/link/', only: ['wire/link/', 'wire/index.ts', 'engine/', 'lineage/', 'formation/', 'net/', 'node/', 'offline/', 'index.ts', 'handle-types.ts'], why: 'commands do not know links' }
]
