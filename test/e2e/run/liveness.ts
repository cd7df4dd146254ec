/** Tests `--liveness` and `--restart-hung` with real processes that hang, and the rollback of a release that keeps failing. */
import { systemProbes } from '../../../src/platform/runner/system/probes.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { signal, withFixture } from './fixture.ts'
import { runProgram } from './programs.ts'

const code = `import { createServer } from 'node:http'
createServer((_, response) => response.end()).listen(process.env.PORT, process.env.HOST)`

export function liveness(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('liveness')
  return withFixture(cluster, directory, 'liveness', async (fixture) => {
    await fixture.runner('m1')
    await runProgram(fixture, 'site', 'port', { code })
    await fixture.ok('service update site --liveness /livez')
    const replacedAfter = async (name: NodeJS.Signals): Promise<void> => {
      const { pid } = (await fixture.ready('site'))[0]!
      signal(pid, name)
      const isReplaced = async () =>
        (await fixture.reports('site')).some((one) => one.state === 'ready' && one.pid !== pid)
      await until('another process is ready', isReplaced, { timeoutMs: 90_000 })
    }
    await report.check('a process that accepts connections but does not answer is restarted', async () => {
      await replacedAfter('SIGSTOP')
      const log = await fixture.ok('logs site')
      expect(log.includes('/livez has not answered'), log)
    })
    await report.check('after two more failures the previous release is back, and services says why', async () => {
      await replacedAfter('SIGKILL')
      await replacedAfter('SIGKILL')
      await fixture.ready('site')
      const list = await fixture.ok('services')
      expect(/site +failed +1 of 1 +1 .*release 2 became ready, but/.test(list), list)
    })
    await report.check(
      'an app tells its runner its drainMs, is shown as hung, and --restart-hung restarts it',
      async () => {
        const app = "import { createApp } from 'nitrostate/service'\nawait createApp({ drainMs: 40_000 }).run()"
        await runProgram(fixture, 'mailer', 'app', { code: app })
        const { pid, address, drainMs } = (await fixture.ready('mailer'))[0]!
        expect(drainMs === 40_000, `drainMs is ${drainMs}`)
        expect(await systemProbes().responds(address), 'a healthy app fails the probe')
        signal(pid, 'SIGSTOP')
        await until('it hangs', async () => (await fixture.reports('mailer'))[0]?.isHung === true, {
          timeoutMs: 90_000,
        })
        const list = await fixture.ok('services mailer')
        expect(/m1 +hung/.test(list), list)
        await fixture.ok('service update mailer --restart-hung')
        expect((await fixture.ready('mailer'))[0]?.pid !== pid, 'it was not restarted')
      },
    )
  })
}
