import { fileURLToPath } from 'node:url'

/** The examples import `raftmesh` by its name, as users do. In tests, that name stands for the sources and not for the last build. */
export const packageAlias = [{ find: /^raftmesh(\/[\w-]+)?$/, replacement: `${fileURLToPath(new URL('../../src', import.meta.url))}$1/index.ts` }]
