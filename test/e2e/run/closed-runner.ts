/** Tests a runner of an encrypted cluster: how it authenticates, and which users may read the logs of its services. */
import { join } from 'node:path'
import { expect } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { SecureCluster } from '../trust/secure-cluster.ts'
import { runProgram } from './programs.ts'
import { withFixture } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

/** Skipped with `--short`. Starts its own cluster, because the shared one has no authentication. */
export async function closedRunner(
  report: Report,
  _cluster: Cluster,
  directory: string,
  isShort: boolean,
): Promise<void> {
  if (isShort) return
  report.section('a runner of an encrypted cluster')
  const closed = await SecureCluster.start({ directory: join(directory, 'closed-runner') })
  try {
    await withFixture(closed.cluster, closed.directory, 'stage', (fixture) => check(report, fixture, closed))
  } finally {
    await closed.cluster.close()
  }
}

async function check(report: Report, fixture: RunnerFixture, closed: SecureCluster): Promise<void> {
  const { owner, asOwner } = closed
  for (const namespace of ['shop', 'bank']) await owner.ok(`service namespace add ${namespace} ${asOwner}`)
  const [ada, eve] = [await closed.laptop('ada', 'shop/developer'), await closed.laptop('eve', 'bank/developer')]

  await report.check('without an identity, or with that of a person, it says what it needs', async () => {
    for (const args of [[], ['--identity', ada.identityFile]]) {
      const runner = fixture.startRunner('m1', args)
      const { code } = await runner.ended
      expect(
        code === 2 && runner.err.includes('nitrostate invite --service nitro/runner'),
        `exit code ${code}: ${runner.err}`,
      )
    }
  })
  await report.check('it comes in by an invite, and needs none the next time', async () => {
    const invite = await owner.invite(`invite --service nitro/runner ${asOwner}`)
    await (await fixture.runner('m1', ['--invite', invite])).kill()
    await fixture.runner('m1')
  })
  fixture.environment['NITROSTATE_IDENTITY'] = ada.identityFile
  await report.check('an app and a single service run as their own users', async () => {
    await runProgram(fixture, 'greeter', 'app', { args: ['--namespace', 'shop'] })
    await runProgram(fixture, 'mailer', 'worker', { args: ['--namespace', 'shop', '--single'] })
  })
  await report.check('a developer reads the logs of her namespace, and of no other', async () => {
    expect(/ m1\/1 out +\d+ \d+$/m.test(await ada.ok('logs greeter --namespace shop')), 'there are no lines')
    await eve.refused('PermissionDenied', 'logs greeter --namespace shop')
  })
}
