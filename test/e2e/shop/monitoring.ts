/** A real Prometheus scrapes the shop every second, and evaluates the shipped alerts with their own waiting times. */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rules } from '../deploy/alerts.ts'
import { deployFile } from '../deploy/processes.ts'
import { type Report, TestProcess, expect, freePorts, until } from '../harness/index.ts'
import { Deployment } from './deployment.ts'

/** Longer than `NitroStateMemberAway` and `NitroStateDown` wait. */
const watchedSeconds = 70
const polling = { timeoutMs: 180_000, everyMs: 500 }

export async function monitoring(report: Report, directory: string): Promise<void> {
  await using shop = await Deployment.start(directory, {})
  await using prometheus = new Prometheus(directory, (await freePorts(1))[0])
  const expectSilence = async (): Promise<void> => {
    const fired = await prometheus.criticalAlerts()
    expect(fired.length === 0, `these have fired: ${fired.join(', ')}`)
  }

  await report.check('each replica shows every metric that the alerts about nodes use', async () => {
    await prometheus.discover(shop)
    const selectors = new Set(rules.flatMap(({ expr }) => expr.match(/\w+\{job="nitrostate-node"\}/g) ?? []))
    expect(selectors.size > 0, 'the alerts select nothing')
    for (const selector of selectors) await prometheus.sees(3, `group by (instance) (${selector})`)
    await prometheus.sees(1, 'nitrostate_server_is_leader == 1')
    await prometheus.sees(3, 'nitrostate_disk_wal_fsync_duration_seconds_count > 0')
    return `${selectors.size} metrics`
  })
  await report.check('no critical alert fires during a rolling deploy', async () => {
    await shop.roll()
    await prometheus.sees(3, 'changes(process_start_time_seconds[1h]) == 1')
    await prometheus.sees(3, 'nitrostate_network_peers_connected == 2')
    await expectSilence()
  })
  await report.check(`none fires until ${watchedSeconds} s after a scale-down from four replicas`, async () => {
    await shop.scaleUp()
    await prometheus.discover(shop)
    await prometheus.sees(4, 'nitrostate_network_peers_connected == 3')
    await shop.scaleDown()
    await prometheus.discover(shop)
    const isLongGone = `max_over_time(nitrostate_network_peers_connected[${watchedSeconds}s]) == 2`
    await prometheus.sees(3, `${isLongGone} and nitrostate_network_peers == 3`)
    await expectSilence()
  })
  const fires = (alert: string, count: number): Promise<void> =>
    prometheus.sees(count, `ALERTS{alertname="NitroState${alert}", alertstate="firing"}`)
  await report.check(
    'a voter that is killed raises critical alerts, and so does the loss of the majority',
    async () => {
      await shop.killLeader()
      await Promise.all([fires('Down', 1), fires('MemberAway', 2)])
      await shop.serving[0].process.kill()
      await fires('NoLeader', 1)
      const fired = (await prometheus.criticalAlerts()).join(', ')
      expect(fired === 'NitroStateDown, NitroStateMemberAway, NitroStateNoLeader', fired)
    },
  )
}

class Prometheus {
  private readonly process: TestProcess
  private readonly address: string
  private readonly targetsPath: string

  constructor(directory: string, port: number) {
    this.address = `127.0.0.1:${port}`
    this.targetsPath = join(directory, 'targets.json')
    const settings = {
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: [deployFile('prometheus/alerts.yaml')],
      scrape_configs: [{ job_name: 'shop', file_sd_configs: [{ files: [this.targetsPath], refresh_interval: '1s' }] }],
    }
    writeFileSync(join(directory, 'prometheus.yaml'), JSON.stringify(settings))
    const flags = [
      '--config.file=prometheus.yaml',
      '--storage.tsdb.path=series',
      `--web.listen-address=${this.address}`,
    ]
    this.process = new TestProcess('prometheus', flags, { cwd: directory, logPath: join(directory, 'prometheus.log') })
  }

  /** Lists the present replicas, as the service discovery of a platform does, and waits until they are scraped. */
  async discover({ serving }: Deployment): Promise<void> {
    const targets = serving.map(({ port }) => `127.0.0.1:${port}`)
    const labels = { job: 'nitrostate-node', cluster: 'shop' }
    writeFileSync(`${this.targetsPath}.new`, JSON.stringify([{ targets, labels }]))
    renameSync(`${this.targetsPath}.new`, this.targetsPath)
    await this.sees(targets.length, 'up == 1')
  }

  /** Waits until a query has this many results. */
  async sees(count: number, query: string): Promise<void> {
    const isOver = async (): Promise<boolean> => !this.process.running || (await this.query(query)).length === count
    await until(`${query} has ${count} results`, isOver, polling)
    expect(this.process.running, () => `prometheus does not run:\n${this.process.tail()}`)
  }

  /** The critical alerts that have fired at any time. */
  async criticalAlerts(): Promise<string[]> {
    const found = await this.query(
      'group by (alertname) (max_over_time(ALERTS{alertstate="firing", severity="critical"}[1h]))',
    )
    return found.map(({ metric }) => metric['alertname']).sort()
  }

  private async query(text: string): Promise<{ metric: Record<string, string> }[]> {
    const answer = await fetch(`http://${this.address}/api/v1/query?query=${encodeURIComponent(text)}`)
    return JSON.parse(await answer.text()).data.result
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process.kill()
  }
}
