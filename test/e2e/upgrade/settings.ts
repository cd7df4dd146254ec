/** Checks that an upgrade discards no history and changes no bound, and that the upgraded cluster then takes a quota. */
import { isNitroError } from '../../../base/index.ts'
import { defaultLimits } from '../../../execution/index.ts'
import { expect, nitrostate } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

const patient = { timeoutMs: 60_000 }
/** The bound that a new cluster has. */
const historyBytes = 256 * 2 ** 20
const value = 'x'.repeat(100_000)

/** Call it when all members run this build with all flags, and the load has ended. */
export async function upgradedSettings(report: Report, cluster: Cluster, names: readonly string[]): Promise<void> {
  report.section('the settings of the upgraded cluster')
  const members = await Promise.all(names.map((name) => cluster.only(name)))
  const { store, admin } = await cluster.client(names, patient.timeoutMs)

  await report.check('every member has all the history that the old release would have kept', async () => {
    const { revision } = await store.range({ prefix: 'quota/', countOnly: true })
    // If the load has outrun the old bound of revisions, leases that expire during this check move it a little further.
    const oldest = Math.max(1, revision - defaultLimits.historyRevisions + 1000)
    for (const member of members) await member.store.range({ prefix: 'quota/', revision: oldest, ...patient })
    return `revisions ${oldest} to ${revision}`
  })

  await report.check('no member has a quota, or another bound of its history than the release has set', async () => {
    for (const member of members) {
      const settings = await member.admin.settings(patient)
      expect(
        settings.historyBytes === historyBytes && settings.quotaBytes + settings.quotaKeys === 0,
        JSON.stringify(settings),
      )
    }
  })

  await report.check('it takes a quota, which every member enforces until a delete makes room', async () => {
    const quota = String((await admin.usage()).bytes + 1.5 * value.length)
    const endpoints = cluster.endpoints(names).join()
    const { code, err } = await nitrostate(['config', 'cluster', 'set', 'quota-bytes', quota, '--endpoints', endpoints])
    expect(code === 0, `nitrostate config ends with ${code}: ${err}`)
    await store.put('quota/1', value)
    for (const member of members) {
      const outcome = await member.store.put('quota/2', value, patient).catch((error: unknown) => error)
      expect(isNitroError(outcome, 'NoSpace'), `a put beyond the quota ends with ${JSON.stringify(outcome)}`)
    }
    await store.delete('quota/1')
    await store.put('quota/2', value)
    expect(
      (await admin.settings()).historyBytes === historyBytes,
      'setting a quota has changed the bound of the history',
    )
    return cluster.hashesAgree(names)
  })
}
