import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../test/compatibility/old-version.js'

const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { exports: Record<string, { default?: string }> }

/** The source file of each entry point, by the name under which programs import it. */
export const entrySources = Object.fromEntries(Object.entries(exports).flatMap(([path, { default: built }]) => {
  return built === undefined ? [] : [[`raftmesh${path.slice(1)}`, join(root, built.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'))]]
}))

/** The examples import `raftmesh` by its name, as users do. In tests, that name stands for the sources and not for the last build. */
export const packageAlias = Object.entries(entrySources).map(([name, replacement]) => ({ find: new RegExp(`^${name}$`), replacement }))
