import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { folder, nodeLabels } from '../../../integration/support/grafana.js'
import { alertRules, alertsFile } from '../../../integration/support/promql.js'

it('each alert has an incident', () => {
  const expected = [...readFileSync(`${folder}alerts.test.yml`, 'utf8').matchAll(/labels: '\{alertname="(\w+)"/g)].map(([, name]) => name)
  expect(alertRules).toHaveLength(alertsFile.split('- alert:').length - 1)
  expect(new Set(expected)).toEqual(new Set(alertRules.map(({ name }) => name)))
})

it('the rules and the dashboard drop the labels of a node, and no others', () => {
  const lists = [...alertsFile.matchAll(/\(\s*(instance,[^)]*)\)/g)].map(([, list]) => list.trim().replace(/\s+/g, ' '))
  expect(lists).toEqual([nodeLabels, nodeLabels, nodeLabels])
  expect(alertsFile).not.toContain(' by (')
})
