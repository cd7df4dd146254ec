/** Checks which flags (feature gates) are on during an upgrade. */
import { flagsUpTo } from '../../../execution/index.ts'
import type { Protocol } from '../../compat/builds.ts'
import { expect } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

/** Every running member must have the flags up to `last`, and no others. */
export async function expectFlags(report: Report, cluster: Cluster, last: number, consensus: Protocol): Promise<void> {
  await report.check(`the flags up to ${last} are on, and no others`, async () => {
    const expected = flagsUpTo(last, consensus).map((flag) => `flag ${flag}`)
    for (const name of cluster.running) {
      const flags = (await cluster.status(name))?.active.filter((one) => one.startsWith('flag '))
      expect(flags?.join() === expected.join(), `${name} has ${flags?.join(', ')}`)
    }
  })
}
