import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { folder, grafana, nodeLabels } from '../../support/grafana.js'

describe.skipIf(spawnSync('promtool', ['--version']).error !== undefined)('with promtool on the PATH', { timeout: 300_000 }, () => {
  function expectToPass (file: string): void {
    const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })
    expect(status, stdout + stderr).toBe(0)
  }

  it('the alerts fire in their incidents, and not in a rolling update', () => { expectToPass(`${folder}alerts.test.yml`) })

  it('the dashboard shows a deployment that has vanished, beside one that is well', () => {
    const shown: Record<string, object[]> = {
      'Groups with a leader': [{ labels: '{}', value: 1 }],
      'Groups without a leader': [{ labels: '{}', value: 1 }],
      'Fewest voters that may fail': [{ labels: '{}', value: -1 }],
      'Voters that may fail': [{ labels: 'raft:has_leader{env="prod", namespace="/a"}', value: -1 }]
    }
    const series = Object.entries({ prod: '1 1 stale', staging: '1x10' }).flatMap(([env, values]) => [
      { series: `up{env="${env}", instance="a"}`, values },
      { series: `raft_has_leader{env="${env}", instance="a", namespace="/a"}`, values }
    ])
    const checks = grafana.panels.flatMap(({ title, targets }) => targets.map(({ expr }) => {
      return { expr: expr.replaceAll('$node_labels', nodeLabels).replace(/\$\w+/g, '.*'), eval_time: '10m', exp_samples: shown[title] ?? [] }
    }))
    const directory = mkdtempSync(join(tmpdir(), 'raftmesh-dashboard-'))
    onTestFinished(() => { rmSync(directory, { recursive: true }) })
    const tests = [{ interval: '1m', input_series: series, promql_expr_test: checks }]
    writeFileSync(join(directory, 'test.json'), JSON.stringify({ rule_files: [`${folder}alerts.yml`], tests }))
    expectToPass(join(directory, 'test.json'))
  })
})
