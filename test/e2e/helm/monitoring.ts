/** Lets a real Prometheus scrape the pods as the ServiceMonitor says, and asks it every query of the Grafana dashboard. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rules } from '../deploy/alerts.ts'
import { RunningProcess } from '../deploy/processes.ts'
import { freePorts, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { ControlPlane } from '../kubernetes/control-plane.ts'
import type { Release } from './release.ts'

/** Defines the two kinds of the Prometheus Operator, without a schema unless OPERATOR_CRDS names its own files. */
export async function defineOperatorKinds(plane: ControlPlane) {
  const group = 'monitoring.coreos.com'
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const folder = process.env['OPERATOR_CRDS']
  for (const kind of ['ServiceMonitor', 'PrometheusRule']) {
    const plural = `${kind.toLowerCase()}s`
    const metadata = { name: `${plural}.${group}` }
    const spec = { group, scope: 'Namespaced', names: { kind, plural }, versions }
    if (folder === undefined)
      await plane.call('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { metadata, spec })
    else await plane.kubectl('create', '-f', join(folder, `${group}_${plural}.yaml`))
    await until(`${plural} are served`, () => plane.kubectl('get', plural))
  }
}

/** Translates the ServiceMonitor as the operator would, but with an interval of a second. */
async function scrapeConfig(release: Release, home: string) {
  const [{ spec }] = await release.get('servicemonitors')
  const [{ port, scheme, tlsConfig, relabelings }] = spec.endpoints
  const selector = Object.entries(spec.selector.matchLabels).map((pair) => pair.join('='))
  const services = await release.get('services', selector.join())
  assert.equal(services.length, 1, 'each pod must be scraped once')
  const { targetPort } = services[0].spec.ports.find(({ name }) => name === port)
  const { name, key } = tlsConfig.ca.secret
  writeFileSync(join(home, key), release.pods.secrets.get(name)[key])
  return {
    job_name: services[0].metadata.name,
    scrape_interval: '1s',
    scheme,
    tls_config: { ca_file: key, server_name: tlsConfig.serverName },
    static_configs: release.running.map((pod) => ({
      targets: [`127.0.0.1:${pod.port(targetPort)}`],
      labels: { __meta_kubernetes_pod_name: pod.name },
    })),
    relabel_configs: relabelings.map(({ targetLabel, sourceLabels, ...rest }) => ({
      ...rest,
      target_label: targetLabel,
      source_labels: sourceLabels,
    })),
  }
}

export async function monitoring(report: Report, release: Release, load: () => Promise<unknown>) {
  const cwd = release.pods.image.volume('prometheus')
  const [rule, map] = await release.get('prometheusrules,configmaps')
  const config = { rule_files: ['rules.yml'], scrape_configs: [await scrapeConfig(release, cwd)] }
  writeFileSync(join(cwd, 'rules.yml'), JSON.stringify(rule.spec))
  writeFileSync(join(cwd, 'config.yml'), JSON.stringify(config))
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const words = [
    'prometheus',
    '--config.file=config.yml',
    '--storage.tsdb.path=data',
    `--web.listen-address=${address}`,
  ]
  const prometheus = new RunningProcess({ words, cwd }, join(cwd, 'log'))
  const get = async (path: string) => (await (await fetch(`http://${address}/api/v1/${path}`)).json()).data
  const query = async (text: string) => (await get(`query?query=${encodeURIComponent(text)}`)).result

  await report.check('Prometheus scrapes each pod over TLS, and loads all alerts', async () => {
    const up = 'up{job="nitrostate-node", instance=~"nitrostate-[0-2]"} == 1'
    await prometheus.until('all are up', async () => (await query(up)).length === 3)
    assert.equal((await get('rules')).groups.flatMap((group) => group.rules).length, rules.length)
  })
  await report.check('under load, every query of the Grafana dashboard returns numbers', async () => {
    const { panels, templating } = JSON.parse(map.data['nitrostate.json'])
    const variable = templating.list.find(({ name }) => name === 'cluster')
    const [, selector, label] = /^label_values\((.*), (\w+)\)$/.exec(variable.query)
    const [cluster] = await get(`label/${label}/values?match[]=${encodeURIComponent(selector)}`)
    const targets = panels.flatMap((panel) => panel.targets ?? [])
    assert.ok(targets.length > 0)
    await load()
    for (const { expr, legendFormat = '' } of targets) {
      const text = expr.replaceAll('$cluster', cluster).replaceAll('$__rate_interval', '5m')
      const labels = legendFormat.match(/(?<=\{\{)\w+/g) ?? []
      const mustMove = ['commands', 'reads', 'keys'].includes(legendFormat)
      const isShown = ({ metric, value: [, value] }) =>
        Number.isFinite(Number(value)) && (!mustMove || Number(value) > 0) && labels.every((name) => name in metric)
      await until(text, async () => (await query(text)).filter(isShown).length === (labels.length > 0 ? 3 : 1))
    }
    return `${targets.length} queries`
  })
  await prometheus.stop('SIGKILL')
}
