/** Whether `createNode` stands for `spawnNode`: see spawn-instead.ts. Tests that use libp2p, or look into the node's process, are skipped then. */
export const IS_SPAWNED = process.env.SPAWN_NODES === '1'
