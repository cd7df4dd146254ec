/**
 * Runs a real Prometheus with the project's configuration against a node, a gateway and a runner. They must export
 * every metric that the alerts use.
 */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { expect, freePorts } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { rules } from './alerts.ts'
import type { Image } from './image.ts'
import { RunningProcess, deployFile, runToExit } from './processes.ts'
import { Units } from './units.ts'

interface Settings {
  global: Record<string, string>
  readonly scrape_configs: readonly { readonly job_name: string; readonly static_configs: { targets: string[] }[] }[]
}

type Labels = Readonly<Record<string, string>>

const failingApp = `import { createApp } from 'nitrostate/service'
await createApp({ name: 'failing' }).handle({ work: () => Promise.reject(new Error('no luck')) }).run()`

export async function scraping(report: Report, image: Image): Promise<void> {
  report.section('Prometheus: real processes, a website that crashes, and an app whose calls fail')
  const [node = 0, gateway = 0, runner = 0, calls, web] = await freePorts(5)
  const home = image.volume('prometheus')
  const units = new Units(image, 'scraping')
  let prometheus: RunningProcess | undefined
  try {
    const n1 = await units.start('node', 'm1', `--listen 127.0.0.1:${node} --tls on`)
    await n1.told(/STATUS=listening/)
    const owner = (line: string): Promise<string> => image.ok(`${line} --data-dir ${n1.directory}`)
    const invite = await owner('invite --user prometheus -o value')
    await image.ok(`login ${invite} --identity ${home}/identity.json --etcd ${home}/certs`)
    copyFileSync(join(home, 'certs/ca.crt'), join(home, 'nitrostate-ca.crt'))
    prometheus = startPrometheus(home, `127.0.0.1:${web}`, { node, gateway, runner })

    const start = async (kind: 'gateway' | 'runner', options: string): Promise<void> => {
      const NITROSTATE_INVITE = await owner(`invite --service nitro/${kind} -o value`)
      await (await units.start(kind, 'm1', options, { NITROSTATE_INVITE })).told(/listening on/)
    }
    await Promise.all([
      start('gateway', `--listen 127.0.0.1:${calls} --dashboard-listen off --metrics-listen 127.0.0.1:${gateway}`),
      start('runner', `--metrics-listen 127.0.0.1:${runner} --end-services`),
    ])
    const visitors = [
      'role add visitors',
      'role grant-permission visitors read default/broken --service',
      'role grant-permission visitors read default/failing --service',
    ]
    const letIn = async (): Promise<void> => {
      for (const line of [...visitors, 'user add public --no-password', 'user grant-role public visitors'])
        await owner(line)
    }
    const run = ['run', units.worker('broken', 'process.exit(1)'), '--name', 'broken', '--kind', 'port']
    await Promise.all([letIn(), runToExit(image.launch(['nitrostate', ...run, '--data-dir', n1.directory]))])
    await owner(`run ${units.worker('failing', failingApp)} --name failing --kind app`)
    await check(report, prometheus, `http://127.0.0.1:${web}`, `http://127.0.0.1:${calls}`)
  } finally {
    await prometheus?.stop('SIGKILL')
    await units.close()
  }
}

/** Uses the project's configuration, with local targets and one-second intervals. */
function startPrometheus(home: string, address: string, ports: Readonly<Record<string, number>>): RunningProcess {
  const settings = parse(readFileSync(deployFile('prometheus/prometheus.yaml'), 'utf8')) as Settings
  settings.global = { scrape_interval: '1s', evaluation_interval: '1s' }
  for (const { job_name: job, static_configs: groups } of settings.scrape_configs) {
    for (const group of groups) group.targets = [`127.0.0.1:${ports[job.replace('nitrostate-', '')]}`]
  }
  writeFileSync(join(home, 'prometheus.yaml'), stringify(settings))
  copyFileSync(deployFile('prometheus/alerts.yaml'), join(home, 'alerts.yaml'))
  const flags = ['--config.file=prometheus.yaml', '--storage.tsdb.path=data', `--web.listen-address=${address}`]
  return new RunningProcess({ words: ['prometheus', ...flags], cwd: home }, join(home, 'log'))
}

async function check(report: Report, prometheus: RunningProcess, url: string, gateway: string): Promise<void> {
  const get = async <T>(path: string): Promise<T> =>
    ((await (await fetch(`${url}/api/v1/${path}`)).json()) as { data: T }).data
  const query = async (text: string): Promise<Labels[]> =>
    (await get<{ result: { metric: Labels }[] }>(`query?query=${encodeURIComponent(text)}`)).result.map(
      ({ metric }) => metric,
    )

  await report.check("it reaches all three, the node by the cluster's authority", async () => {
    await prometheus.until('all are up', async () => (await query('up == 1')).length === 3)
  })
  await report.check('the alerts about services take notice, and name the service', async () => {
    const wanted = [/^NitroStateServicesNotReady: .* 127\.0\.0\.1:\d+ /, /^NitroStateServicesFailed: .* main /]
    wanted.push(/^NitroStateCallsFail: .* default\/broken /, /^NitroStateCallsFail: .* default\/failing /)
    await prometheus.until(`alerts match ${wanted.join(', ')}`, async () => {
      await (await fetch(`${gateway}/broken/`)).arrayBuffer()
      const call = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' }
      await (await fetch(`${gateway}/failing/work`, call)).arrayBuffer()
      const { alerts } = await get<{ alerts: { labels: Labels; annotations: Labels }[] }>('alerts')
      const lines = alerts.map(({ labels, annotations }) => `${labels['alertname']}: ${annotations['summary']}`)
      return wanted.every((pattern) => lines.some((line) => pattern.test(line)))
    })
  })
  await report.check('each selector of each alert finds series, with all labels that the alert names', async () => {
    let count = 0
    for (const { alert, expr, annotations } of rules) {
      const grouped = [...expr.matchAll(/by \((.*?)\)/g)].flatMap(([, list = '']) => list.split(', '))
      const named = [...grouped, ...(annotations.summary.match(/(?<=\$labels\.)\w+/g) ?? [])]
      const selectors = expr.match(/\w+\{.*?\}/g) ?? []
      expect(selectors.length > 0 && !/\b(?:nitrostate|process)_\w+\b(?!\{)/.test(expr), `${alert} names no job`)
      for (const selector of selectors) {
        const labels = selector.includes('_bucket') ? [...named, 'le'] : named
        const found = await query(selector)
        const isThere = found.some((series) => labels.every((label) => series[label] !== undefined))
        expect(isThere, `${alert}: ${selector} with ${labels.join(', ')} is not in ${JSON.stringify(found)}`)
        count++
      }
    }
    return `${count} selectors`
  })
  await report.check('no rule fails, and a cluster of one misses no member', async () => {
    const { groups } = await get<{ groups: { rules: { name: string; health: string }[] }[] }>('rules')
    const failing = groups.flatMap((group) => group.rules).filter(({ health }) => health === 'err')
    expect(failing.length === 0, JSON.stringify(failing))
    expect((await query('ALERTS{alertname="NitroStateMemberAway"}')).length === 0, 'a member is said to be away')
  })
}
