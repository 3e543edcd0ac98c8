import { readFileSync } from 'node:fs'
import { root } from './program.js'

/** Returns the text of a page under `docs/`. */
export const page = (path: string): string => readFileSync(`${root}docs/${path}`, 'utf8')

/** Returns the rows of all tables whose header begins with these cells. */
export function rowsOf (markdown: string, ...header: string[]): string[][] {
  const tables = markdown.match(/^(\|.*\n)+/mg) ?? []
  const rows = tables.filter(table => table.startsWith(`| ${header.join(' | ')} |`)).flatMap(table => table.trim().split('\n').slice(2))
  return rows.map(row => row.split('|').slice(1, -1).map(cell => cell.trim()))
}

/** Returns the texts in backticks. */
export const namesIn = (cell: string): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, name]) => name)

const UNITS: Readonly<Record<string, number>> = { KiB: 1 << 10, MiB: 1 << 20 }

/** Returns the numbers in a text, such as `1,000`, `10_240`, `0.8` and `4 KiB`. */
export function numbersIn (cell: string): number[] {
  const found = [...cell.matchAll(/(\d+(?:[,_]\d{3})*(?:\.\d+)?)(?: (KiB|MiB))?/g)]
  return found.map(([, digits, unit]) => Number(digits.replaceAll(/[,_]/g, '')) * (UNITS[unit] ?? 1))
}
