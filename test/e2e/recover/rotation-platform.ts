/** Rotates the authority under a runner, its service and the gateway, as `nitrostate dev --tls` starts them. */
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { RunnerFixture } from '../run/fixture.ts'
import { startDev, whoAmI } from '../run/sidecars.ts'
import { RepeatedRequests } from './rotation-load.ts'

export async function rotatePlatform(report: Report, fixture: RunnerFixture): Promise<void> {
  const { dev } = await startDev(fixture, ['--tls', '--services-port', '0'])
  const gateway = /Services answer at (\S+)\.\n/.exec(dev.err)?.[1] ?? ''
  const read = async (): Promise<true> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"path":"db.password"}' }
    const answer = await (await fetch(`${gateway}/who/setting`, request)).text()
    expect(answer === '"12345"', `the gateway answers ${answer}`)
    return true
  }
  const load = new RepeatedRequests()
  try {
    await report.check('no request through the gateway to a service of a runner fails', async () => {
      await fixture.ok(['run', fixture.folder('who', whoAmI)])
      await fixture.ok('service config set who db.password 12345 --secret')
      await fixture.ok('role add visitors')
      await fixture.ok('role grant-permission visitors read default/who --service')
      await fixture.ok('user add public --no-password')
      await fixture.ok('user grant-role public visitors')
      await until('the gateway answers', read)
      load.add('a request to the gateway', 20, read)
      await fixture.ok('trust rotate')
      await until('all have renewed', async () => (await fixture.ok('trust rotate --status -o value')) === '')
      await fixture.ok('trust rotate --finish')
      await fixture.ok('service update who --restart')
      return load.progress()
    })
  } finally {
    await load.stop()
    await dev.stop()
  }
}
