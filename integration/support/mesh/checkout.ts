import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Package from '../../../src/index.js'

export type Raftmesh = typeof Package

/** Another built checkout of raftmesh, on which the scenarios run in the place of this one. */
export const checkout = process.env['RAFTMESH_CHECKOUT'] ?? ''

export async function loadRaftmesh (): Promise<Raftmesh> {
  return await loadModule('index', async () => await import('../../../src/index.js'))
}

/** Loads a module of the tested raftmesh, by its path in src/ without the extension. `own` imports the module of this checkout. */
export async function loadModule<T> (path: string, own: () => Promise<T>): Promise<T> {
  return checkout === '' ? await own() : await importFile<T>(checkout, `dist/src/${path}.js`)
}

/** Loads the copy of a package that the tested raftmesh uses. `own` imports the copy of this checkout. */
export async function loadDependency<T> (name: string, own: () => Promise<T>): Promise<T> {
  if (checkout === '') return await own()
  const folder = join(checkout, 'node_modules', name)
  const manifest = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8')) as { exports: { '.': { import: string } } }
  return await importFile<T>(folder, manifest.exports['.'].import)
}

async function importFile<T> (folder: string, file: string): Promise<T> {
  return await import(/* @vite-ignore */ pathToFileURL(join(folder, file)).href) as T
}
