/**
 * Tests the Prometheus alert rules with `promtool test rules`: on one hour of a healthy cluster's metrics, and for each
 * alert on the same hour with one fault.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { expect, root } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { healthy, otherCauses, faultsByAlert } from './alert-series.ts'
import type { HourOfMetrics } from './alert-series.ts'
import type { Image } from './image.ts'
import { deployFile, output } from './processes.ts'

export interface Rule {
  readonly alert: string
  readonly expr: string
  readonly annotations: { readonly summary: string }
}

const file = deployFile('prometheus/alerts.yaml')
const { groups } = parse(readFileSync(file, 'utf8')) as {
  readonly groups: readonly { readonly rules: readonly Rule[] }[]
}
export const rules: readonly Rule[] = groups.flatMap((group) => group.rules)

export async function alerts(report: Report, { directory }: Pick<Image, 'directory'>): Promise<void> {
  report.section('Prometheus: the alerts in promtool')
  /** Fails unless exactly these alerts have fired at any time of the hour. */
  const test = async (name: string, hour: HourOfMetrics, fired: readonly string[]): Promise<void> => {
    const expr = 'group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[61m]))'
    const samples = fired.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 }))
    const one = {
      interval: '1m',
      input_series: Object.entries(hour).map(([series, values]) => ({ series, values })),
      promql_expr_test: [{ expr, eval_time: '60m', exp_samples: samples }],
    }
    const path = join(directory, `${name}.yaml`)
    writeFileSync(path, stringify({ rule_files: [file], evaluation_interval: '1m', tests: [one] }))
    await output({ words: ['promtool', 'test', 'rules', path] })
  }

  await report.check('they are those of the table in alerts.md', () => {
    const page = readFileSync(join(root, 'docs/reference/alerts.md'), 'utf8')
    const rows = (page.match(/(?<=^\| `)[A-Z][a-z]\w*(?=` \|)/gm) ?? []).map((name) => `NitroState${name}`)
    expect(String(rows) === String(rules.map(({ alert }) => alert)), `the table has ${rows.join(', ')}`)
  })
  await report.check('none fires in a healthy hour, with an update of a node and of a service', () =>
    test('healthy', healthy, []),
  )
  for (const [name, cause, series] of otherCauses) {
    const alert = `NitroState${name}`
    await report.check(`${alert} also fires for ${cause}`, () => test(name, { ...healthy, ...series }, [alert]))
  }
  for (const { alert } of rules) {
    await report.check(`${alert} fires, and no other`, () => {
      const trouble = faultsByAlert[alert.replace('NitroState', '')]
      expect(trouble !== undefined, 'alert-series.ts has no trouble for it')
      return test(alert, { ...healthy, ...trouble }, [alert])
    })
  }
}
