import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { root } from './program.js'
import { namesIn, page, rowsOf } from './tables.js'

describe('the map of the source code', () => {
  const map = page('internals/README.md')
  const folders = readdirSync(`${root}src`, { withFileTypes: true }).filter(entry => entry.isDirectory()).map(({ name }) => name).sort()
  const foldersIn = (text: string): string[] => text.match(/[\w/-]+(?=\/)/g) ?? []

  it('has each folder of src/ once in its table', () => {
    expect(rowsOf(map, 'folder in `src/`').flatMap(([cell]) => namesIn(cell).flatMap(foldersIn)).sort()).toEqual(folders)
  })

  it('draws the layers in the order in which they may import each other', async () => {
    const { layers } = await import(`${root}scripts/rooms.js`) as { layers: object }
    const drawn = foldersIn(map.split('## Folders')[1].split('```')[1])
    expect(drawn.reverse()).toEqual(Object.keys(layers).filter(layer => !layer.endsWith('.ts')))
  })
})

describe('the table of the rules between groups', () => {
  const rows = rowsOf(page('internals/lineage.md'), 'relation')
  const source = readdirSync(`${root}src/recovery/lineage`).map(file => readFileSync(`${root}src/recovery/lineage/${file}`, 'utf8')).join('\n')

  it('has a row for each relation, in the same order', () => {
    const relations = /type Relation =\s+(.*)/.exec(source)?.[1].match(/[\w-]+/g)
    expect(rows.flatMap(([relation]) => namesIn(relation))).toEqual(relations)
  })

  it('names only functions of src/recovery/lineage/', () => {
    expect(rows.flatMap(row => namesIn(row[4])).filter(name => !source.includes(`function ${name} (`))).toEqual([])
  })
})
