/** Ends an upgrade as an operator does who will not wait for three days. */
import { flagsUpTo } from '../../../execution/index.ts'
import type { Builds } from '../../compat/builds.ts'
import { lastFlagOf } from '../../compat/flags.ts'
import { expect, nitrostate, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

/** Call it when all members run this build. */
export async function finishUpgrade(
  report: Report,
  builds: Builds,
  cluster: Cluster,
  names: readonly string[],
): Promise<void> {
  const newest = flagsUpTo().at(-1) ?? 0
  if (newest <= lastFlagOf(builds)) return
  const endpoints = ['--endpoints', cluster.endpoints(names).join(), '--timeout', '60s']
  await report.check('the status says until when the update can be rolled back', async () => {
    await until('it says so', async () =>
      /rolled back until \d{4}-\d\d-\d\dT\d\d:\d\dZ/.test((await nitrostate(['status', ...endpoints])).err),
    )
  })
  await report.check(`"member finish-upgrade" switches flag ${newest} on`, async () => {
    const { code, err } = await nitrostate(['member', 'finish-upgrade', ...endpoints])
    expect(code === 0, `it ends with ${code}: ${err}`)
    for (const name of names) {
      const { admin } = await cluster.only(name)
      await until(`${name} has it`, async () => (await admin.status()).active.includes(`flag ${newest}`))
    }
  })
}
