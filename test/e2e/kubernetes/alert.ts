/** Evaluates the condition of etcd's alert for "no leader" in promtool, on what a member has really reported. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from './programs.ts'

const rule = { alert: 'etcdNoLeader', expr: 'etcd_server_has_leader{job=~".*etcd.*"} == 0', for: '1m' }

/** Takes the texts of `/metrics` with and without a leader, and lets each of them last five minutes. */
export async function expectNoLeaderAlert(directory: string, healthy: string, leaderless: string) {
  const samples = (text: string) =>
    new Map([...text.matchAll(/^(etcd_\w+) (\S+)$/gm)].map(([, name, value]) => [name, value]))
  const later = samples(leaderless)
  const test = {
    interval: '1m',
    input_series: [...samples(healthy)].map(([name, value]) => ({
      series: `${name}{job="kube-etcd"}`,
      values: `${value}+0x4 ${later.get(name)}+0x4`,
    })),
    alert_rule_test: [
      { eval_time: '4m', alertname: rule.alert, exp_alerts: [] },
      { eval_time: '7m', alertname: rule.alert, exp_alerts: [{ exp_labels: { job: 'kube-etcd' } }] },
    ],
  }
  writeFileSync(join(directory, 'rules.yaml'), JSON.stringify({ groups: [{ name: 'etcd', rules: [rule] }] }))
  writeFileSync(join(directory, 'alert.yaml'), JSON.stringify({ rule_files: ['rules.yaml'], tests: [test] }))
  await run('promtool', 'test', 'rules', join(directory, 'alert.yaml'))
}
