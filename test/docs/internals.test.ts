import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { root } from './program.js'
import { namesIn, page, rowsOf } from './tables.js'

describe('the map of the source code', () => {
  const map = page('internals/README.md')
  const folders = readdirSync(`${root}src`, { withFileTypes: true }).filter(entry => entry.isDirectory()).map(({ name }) => name).sort()
  const foldersIn = (text: string): string[] => text.match(/[\w-]+(?=\/)/g) ?? []
  const lines = map.split('## Folders')[1].split('```')[1].split('\n').map(foldersIn)

  it('has each folder of src/ once in its diagram, and once in its table', () => {
    expect(lines.flat().sort()).toEqual(folders)
    expect(rowsOf(map, 'folder in `src/`').flatMap(([cell]) => namesIn(cell).flatMap(foldersIn)).sort()).toEqual(folders)
  })

  it('draws each folder above those that it may import', async () => {
    const { layers } = await import(`${root}scripts/rooms.js`) as { layers: Record<string, { uses: string[] }> }
    const lineOf = (folder: string): number => lines.findIndex(line => line.includes(folder))
    // A file such as create-node.ts is not drawn, so its imports count for the folders that use it.
    const usedBy = (layer: string): string[] => layers[layer].uses.flatMap(used => folders.includes(used) ? used : usedBy(used))
    const upwards = folders.flatMap(folder => {
      const used = ['raft', 'base'].includes(folder) ? usedBy(folder) : ['base', ...usedBy(folder)]
      return used.filter(other => lineOf(other) <= lineOf(folder)).map(other => `${folder} uses ${other}`)
    })
    expect(upwards).toEqual([])
  })
})

describe('the table of the rules between groups', () => {
  const rows = rowsOf(page('internals/lineage.md'), 'relation')
  const source = readdirSync(`${root}src/lineage`).map(file => readFileSync(`${root}src/lineage/${file}`, 'utf8')).join('\n')

  it('has a row for each relation, in the same order', () => {
    const relations = /type Relation =\s+(.*)/.exec(source)?.[1].match(/[\w-]+/g)
    expect(rows.flatMap(([relation]) => namesIn(relation))).toEqual(relations)
  })

  it('names only functions of src/lineage/', () => {
    expect(rows.flatMap(row => namesIn(row[4])).filter(name => !source.includes(`function ${name} (`))).toEqual([])
  })
})
