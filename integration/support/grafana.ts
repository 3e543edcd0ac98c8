import { readFileSync } from 'node:fs'
import { root } from '../../test/docs/program.js'

export const folder = `${root}examples/monitoring/`
export const grafana = JSON.parse(readFileSync(`${folder}grafana.json`, 'utf8')) as {
  templating: { list: Array<{ name: string, query: string }> }
  panels: Array<{ title: string, targets: Array<{ expr: string }> }>
}
export const nodeLabels = grafana.templating.list.find(({ name }) => name === 'node_labels')?.query ?? ''
