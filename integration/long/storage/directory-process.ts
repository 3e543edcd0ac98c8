// Takes one data directory after the other through its life, in the folder of the argument. Prints "NUMBER WRITES" after each synced write.
import '../../../src/base/polyfill.js'
import { writeSync } from 'node:fs'
import { join } from 'node:path'
import { prefixRange, utf8Bytes } from '../../../src/base/bytes.js'
import { KeyLayout, loadNodeKey, openNodeStore } from '../../../src/storage/index.js'
import { writeRound } from '../../storage/random-rows.js'

const keys = [new KeyLayout('/raft/a').hardState, utf8Bytes('g/raft/a\0data/count')]

for (let number = 1; ; number++) {
  for (let writes = 1; writes <= 3; writes++) {
    await using node = await openNodeStore(join(process.argv[2], String(number)))
    await loadNodeKey(node)
    // One key is in the journal, and one in LevelDB.
    await node.store.batch(keys.map(key => ({ type: 'put', key, value: Uint8Array.of(writes) })), { sync: true })
    await writeRound(node.store, { folds: writes > 1, onStored: () => { writeSync(1, `${number} ${writes}\n`) } })
    if (writes === 2) await node.store.compact(prefixRange(utf8Bytes('g/raft/a\0')), { signal: new AbortController().signal })
  }
}
