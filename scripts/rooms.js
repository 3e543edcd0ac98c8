// @ts-check
// The folders of src/ in the order in which they may import each other. scripts/lint-imports.js checks every import against this file.

/**
 * The layers, the lowest first. A layer is a file or a folder, without the other layers inside that folder. It may import the layers
 * before it. If it has `uses`, it may import only those, and the layers in `common`.
 *
 * `rooms` lists the folders of a layer, the lowest first. A file may import from its own room and from those before it. `.` is the layer's
 * own folder. An entry point, such as `index.ts`, is a room of its own.
 *
 * @type {Record<string, { uses?: string[], rooms?: string[] }>}
 */
export const layers = {
  'secrets.ts': {},
  'errors.ts': {},
  'raft': {},
  'base': { rooms: ['async', '.', 'memory'] },
  'scheduling': {},
  'crypto': { uses: [] },
  'mesh/libp2p': { uses: [] },
  'storage': {
    uses: ['raft', 'crypto'],
    rooms: ['.', 'directory', 'segments', 'types.ts', 'vault.ts', 'at-rest', 'group', 'node/journal', 'node/level-files', 'node', 'index.ts']
  },
  'wire': { rooms: ['.', 'stream', 'link/pb', 'link', 'command/pb', 'command', 'index.ts'] },
  'kv/commands': { uses: [] },
  'machine': { uses: ['raft', 'storage', 'kv/commands'] },
  'kv': { uses: ['raft', 'storage', 'kv/commands', 'machine'], rooms: ['rules', 'definitions', 'history', 'rows', 'store', '.', 'index.ts'] },
  'engine': { uses: ['raft', 'crypto', 'storage', 'wire', 'machine'], rooms: ['loop', 'snapshots', 'group', '.'] },
  'recovery/lineage': { uses: ['raft', 'wire'] },
  'formation': { uses: ['raft', 'crypto', 'wire'], rooms: ['pb', 'pure', '.'] },
  'backup': { uses: ['raft', 'crypto', 'storage', 'machine', 'kv', 'recovery/lineage'], rooms: ['.', 'store'] },
  'recipes': {
    uses: ['kv/commands', 'machine', 'kv'],
    rooms: ['mirror-types.ts', 'key-value.ts', 'shared', 'lock', 'queue', 'cron', 'config', 'event-log', 'import', '.']
  },
  'api': {},
  'addons/pool': { uses: ['raft', 'crypto', 'backup', 'recipes', 'api'], rooms: ['.', 'restore', 'workers', 'pool.ts'] },
  'requests/protocol': {},
  'access': {},
  'mesh': {
    uses: ['crypto', 'mesh/libp2p', 'storage', 'wire', 'formation', 'api', 'requests/protocol'],
    rooms: ['peers', 'dht', 'relay/pb', 'relay', 'bootstrap', '.']
  },
  'requests/handle': {
    uses: ['wire', 'kv/commands', 'machine', 'kv', 'recipes', 'api', 'requests/protocol', 'access'],
    rooms: ['kv-operations.ts', 'write-targets.ts', 'json', 'mirror', '.']
  },
  'kv/leader': {},
  'kv/local': {},
  'requests/client': {},
  'recovery/restore': {},
  'health': { rooms: ['space', '.'] },
  'backup/schedule': {},
  'member/context': {},
  'member/leader': {},
  'recovery/merge': {},
  'member/membership': {},
  'member/damage': {},
  'backup/member': {},
  'requests/member': {},
  'backup/member/scheduled-backups.ts': {},
  'member': {},
  'node': { rooms: ['control', 'reports', 'pools', 'readiness', 'stop', '.'] },
  'addons/gateway': { rooms: ['dashboard', '.', 'endpoints', 'gateway.ts', 'server.ts', 'index.ts'] },
  'create-node.ts': {},
  'recovery/offline': { rooms: ['.', 'migration', 'format-1', 'inspect.ts', 'migrate.ts'] },
  'handle-types.ts': {},
  'index.ts': {},
  'spawn': {},
  'addons/express-rate-limit': { uses: ['recipes'] },
  'addons/express-session': { uses: ['recipes'] },
  'addons/keyv': { uses: ['recipes'] },
  'addons/node-cron': { uses: ['recipes'] },
  'addons/socket-io': { uses: ['recipes'] },
  'addons/nestjs': { uses: ['recipes', 'node', 'create-node.ts', 'index.ts', 'spawn'] },
  'testing': { uses: ['raft', 'machine', 'kv', 'recipes', 'api', 'node', 'create-node.ts'] },
  'cli': { rooms: ['.', 'commands', 'args.ts', 'help.ts', 'environment.ts', 'main.ts'] }
}

export const common = ['secrets.ts', 'errors.ts', 'base', 'scheduling']

/**
 * Files and folders that only some others may import. All paths are relative to src/, and match by their beginning.
 *
 * @type {Array<{ path: string, only: string[], why: string }>}
 */
export const fences = [
  ...['tuning', 'noise-shortcuts', 'yamux-shortcuts', 'guarded-muxers'].map(name => {
    return { path: `mesh/libp2p/${name}.ts`, only: ['mesh/libp2p/'], why: 'get patches from mesh/libp2p/patches.ts, which has their switch' }
  }),
  {
    path: 'base/memory/free.ts',
    only: ['wire/', 'storage/', 'mesh/libp2p/', 'crypto/aead.ts', 'engine/snapshots/outgoing-stream.ts'],
    why: 'a freed buffer reads as empty, without an error'
  },
  {
    path: 'recovery/offline/format-1/',
    only: ['recovery/offline/format-1/', 'recovery/offline/migrate.ts'],
    why: 'only the migration reads format 1'
  },
  {
    path: 'requests/client/',
    only: ['requests/client/', 'node/', 'recovery/offline/', 'spawn/', 'cli/'],
    why: 'a member does not know clients: the assembly gives it one'
  },
  { path: 'addons/', only: ['addons/', 'node/', 'create-node.ts', 'spawn/', 'cli/'], why: 'only the assembly and the tools know addons' },
  {
    path: 'wire/link/',
    only: [
      'wire/link/', 'wire/index.ts', 'engine/', 'formation/', 'mesh/', 'recovery/', 'health/', 'member/', 'requests/member/', 'node/', 'index.ts',
      'handle-types.ts'
    ],
    why: 'commands do not know links'
  }
]
