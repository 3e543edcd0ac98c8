/** A client, which stores nothing and does not vote. Usage: KEY=… node client.js HOST:PORT… */
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from 'raftmesh'

const node = await createNode({ bootstrap: process.argv.slice(2) })
const orders = node.client('/raft/orders', { encryptionKey: process.env.KEY ?? '' })

// 4. A client sets and gets. The barrier makes even a local ("stale") read on a member see all earlier writes.
for (let number = 1; ; await sleep(500)) {
  try {
    await orders.set(`order/${number}`, `${number} kg of tea`)
    const value = await orders.getText(`order/${number}`, { consistency: 'stale', barrier: true })
    console.log(`client sets order/${number} and gets ${value}`)
    number++
  } catch (error) {
    // A write that fails may have happened. This one is safe to repeat.
    console.error(`client repeats order/${number}: ${(error as Error).message}`)
  }
}
