import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { edit } from './images.js'
import { until } from './timeline.js'
import type { Deployment } from './deployment.js'

/** The story has a network of its own, so the port is free. */
const ADDRESS = '127.0.0.1:9090'
const PROGRAM = process.env.PROMETHEUS_BIN ?? 'prometheus'

type Labels = Readonly<Record<string, string>>

/** Returns whether Prometheus is installed, and can discover pods. Debian's build cannot. */
export function canDiscoverPods (): boolean {
  const cwd = mkdtempSync(join(tmpdir(), 'raftmesh-prometheus-'))
  // Every build refuses this file, and so starts no server.
  writeFileSync(join(cwd, 'trial.yml'), 'scrape_configs: [{ job_name: trial, kubernetes_sd_configs: [{ role: none }] }]')
  const { error, stderr } = spawnSync(PROGRAM, ['--config.file=trial.yml'], { cwd, encoding: 'utf8' })
  rmSync(cwd, { recursive: true })
  return error === undefined && !stderr.includes('kubernetes_sd_configs not found')
}

/** Starts a real Prometheus with the shipped configuration and rules. It finds the pods through the API server. */
export async function startPrometheus ({ root, directory, plane }: Deployment): Promise<void> {
  const shipped = readFileSync(join(root, 'examples/deploy/prometheus.yml'), 'utf8')
  const config = join(directory, 'prometheus.yml')
  const outside = edit(shipped, 'role: pod', `role: pod, kubeconfig_file: ${JSON.stringify(plane.env.KUBECONFIG)}`)
  writeFileSync(config, `global: { evaluation_interval: 2s }\n${outside}`)
  copyFileSync(join(root, 'examples/monitoring/alerts.yml'), join(directory, 'alerts.yml'))
  plane.launch(PROGRAM, `--config.file=${config}`, `--storage.tsdb.path=${join(directory, 'prometheus')}`, `--web.listen-address=${ADDRESS}`)
  await until('Prometheus is ready', () => readFileSync(join(directory, `${basename(PROGRAM)}.log`), 'utf8').includes('Server is ready'))
}

/** Waits until a query has this number of series, and returns their labels. */
export async function awaitSeries (query: string, count: number): Promise<Labels[]> {
  let series: Labels[] = []
  await until(`${query} has ${count} series`, async () => {
    const response = await fetch(`http://${ADDRESS}/api/v1/query?query=${encodeURIComponent(query)}`)
    if (!response.ok) throw new Error(`${query}: ${response.status} ${await response.text()}`)
    const { data } = await response.json() as { data: { result: Array<{ metric: Labels }> } }
    series = data.result.map(({ metric }) => metric)
    return series.length === count
  })
  return series
}
