import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readCommands, readVariables } from './command-line.js'
import { printDeclarations } from './declarations.js'
import { readServedApi } from './served-api.js'

const LINE_WIDTH = 140

/** Writes the public API of a built checkout into a folder. */
export async function writeReport (checkout: string, folder: string): Promise<void> {
  const parts = { ...await readServedApi(checkout), commands: await readCommands(checkout), variables: await readVariables(checkout) }
  for (const [name, part] of Object.entries(parts)) await writeFile(join(folder, `${name}.json`), `${formatJson(part, '')}\n`)
  await writeFile(join(folder, 'types.d.ts'), printDeclarations(checkout))
}

/** Formats JSON with every nested value that is short enough on one line. */
function formatJson (value: unknown, indent: string, label = ''): string {
  const line = indent + label + JSON.stringify(value, undefined, 1).replace(/\n */g, ' ')
  if (typeof value !== 'object' || value === null || (indent !== '' && line.length < LINE_WIDTH)) return line
  const isList = Array.isArray(value)
  const items = Object.entries(value).filter(([, item]) => item !== undefined)
    .map(([name, item]) => formatJson(item, `${indent}  `, isList ? '' : `${JSON.stringify(name)}: `))
  return `${indent}${label}${isList ? '[' : '{'}\n${items.join(',\n')}\n${indent}${isList ? ']' : '}'}`
}
