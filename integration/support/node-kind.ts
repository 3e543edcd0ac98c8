/** Whether `createNode` stands for `spawnNode`: see spawn-instead.ts. Tests that use libp2p, or look into or pause the process of a node, are skipped then. */
export const IS_SPAWNED = process.env.SPAWN_NODES === '1'
