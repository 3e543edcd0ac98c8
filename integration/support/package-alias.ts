import { join } from 'node:path'
import { root } from '../../test/compatibility/old-version.js'

/** The examples import `raftmesh` by its name, as users do. In tests, that name stands for the sources and not for the last build. */
export const packageAlias = [{ find: /^raftmesh(\/[\w-]+)?$/, replacement: `${join(root, 'src')}$1/index.ts` }]
