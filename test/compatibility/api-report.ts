import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { compareCommands, readCommands, readVariables } from './command-line.js'
import { compareOpenApi } from './compare-http.js'
import { compareDeclarations } from './compare-types.js'
import { printDeclarations } from './declarations.js'
import { root } from './old-version.js'
import { readServedApi } from './served-api.js'
import type { Commands } from './command-line.js'
import type { ServedApi } from './served-api.js'

/** The public API of one version. */
export interface ApiReport extends ServedApi { readonly types: string, readonly commands: Commands, readonly variables: string[] }

/** Folder of the committed report. */
export const REPORT_FOLDER = join(root, 'api')

const TYPES_FILE = 'types.d.ts'
const JSON_PARTS = ['commands', 'variables', 'openapi', 'routes', 'metrics'] as const
const LINE_WIDTH = 140

/** Returns the public API of a built checkout. */
export async function describeCheckout (checkout: string): Promise<ApiReport> {
  const served = await readServedApi(checkout)
  return { ...served, types: printDeclarations(checkout), commands: await readCommands(checkout), variables: await readVariables(checkout) }
}

export async function readReport (folder: string): Promise<ApiReport> {
  const parts = await Promise.all(JSON_PARTS.map(async part => [part, JSON.parse(await readFile(join(folder, `${part}.json`), 'utf8'))] as const))
  return { ...Object.fromEntries(parts), types: await readFile(join(folder, TYPES_FILE), 'utf8') } as ApiReport
}

export async function writeReport (folder: string, report: ApiReport): Promise<void> {
  await writeFile(join(folder, TYPES_FILE), report.types)
  for (const part of JSON_PARTS) await writeFile(join(folder, `${part}.json`), `${formatJson(report[part], '')}\n`)
}

/** Returns a sentence for everything that has disappeared or narrowed. */
export function findBreaks (before: ApiReport, after: ApiReport): string[] {
  const removed = (kind: string, part: 'variables' | 'routes' | 'metrics'): string[] => {
    return before[part].filter(name => !after[part].includes(name)).map(name => `${kind} ${name} was removed`)
  }
  return [
    ...before.types === after.types ? [] : compareDeclarations(before.types, after.types),
    ...compareCommands(before.commands, after.commands),
    ...compareOpenApi(before.openapi, after.openapi),
    ...removed('variable', 'variables'), ...removed('route', 'routes'), ...removed('metric', 'metrics')
  ]
}

/** Replaces the report in a folder, unless the new one breaks it. Returns the breaks. */
export async function updateReport (folder: string, report: ApiReport): Promise<string[]> {
  const breaks = findBreaks(await readReport(folder), report)
  if (breaks.length === 0) await writeReport(folder, report)
  return breaks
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
