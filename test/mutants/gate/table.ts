import { areas } from '../index.js'
import type { Mutant } from '../mutant.js'
import type { Outcome } from './hunt.js'

const BEGIN = '<!-- mutants: written by npm run test:mutants -- --write -->'
const END = '<!-- /mutants -->'

/** Returns the text with a new table between the two markers. Bugs without an outcome keep what the present table says about them. */
export function withTable (text: string, outcomes: ReadonlyMap<Mutant, Outcome>): string {
  const begin = text.indexOf(BEGIN)
  const end = text.indexOf(END)
  if (begin < 0 || end < begin) throw new Error(`there is no place for the table: it goes between the lines ${BEGIN} and ${END}`)
  return `${text.slice(0, begin + BEGIN.length)}\n${table(outcomes, text.slice(begin, end))}\n${text.slice(end)}`
}

export function table (outcomes: ReadonlyMap<Mutant, Outcome>, present = ''): string {
  const rows = areas.flatMap(({ title, mutants }) => [`| **${title}** | | |`, ...mutants.map(mutant => row(mutant, outcomes.get(mutant), present))])
  return ['| bug | caught by | at seed |', '|---|---|---|', ...rows].join('\n')
}

function row ({ bug, name }: Mutant, outcome: Outcome | undefined, present: string): string {
  const result = outcome === undefined ? resultIn(present, name) : resultOf(outcome)
  if (result === undefined) throw new Error(`the mutant '${name}' was not caught: there is no table to write`)
  return `| ${bug} (\`${name}\`) ${result}`
}

/** Returns the columns after the first one. */
function resultOf (outcome: Outcome): string | undefined {
  if (outcome.result !== 'caught') return undefined
  return typeof outcome.catcher === 'number' ? `| ${outcome.by} | ${outcome.catcher} |` : `| \`${outcome.by}\` |  |`
}

function resultIn (table: string, name: string): string | undefined {
  const label = `(\`${name}\`) `
  const line = table.split('\n').find(line => line.includes(label))
  return line?.slice(line.indexOf(label) + label.length)
}
