/** Two of three voters lose their disks at once. */
import { join } from 'node:path'
import { isNitroError } from '../../../base/index.ts'
import { expect } from '../harness/index.ts'
import type { Case, Fleet } from './fleet.ts'
import { expectNoCluster } from './founding.ts'
import type { Options } from './replica.ts'
import { expectMarker, hasMarker, nextToken, writeMarker } from './requests.ts'

/** Longer than a survivor waits under `reset`. */
const beyondResetMs = 75_000

async function loseTwoDisks(fleet: Fleet, options: Options) {
  await fleet.grow(3, options)
  const { clusterId, leader: survivor, followers: wiped } = await fleet.settled()
  await writeMarker(survivor)
  const token = await survivor.asOwner(nextToken)
  await Promise.all(wiped.map((replica) => replica.wipe()))
  for (const replica of wiped) replica.start()
  return { clusterId, survivor, wiped, token }
}

async function expectHigherToken({ replicas }: Fleet, before: number): Promise<string> {
  const token = await replicas[0].asOwner(nextToken)
  expect(token > before, `the token ${token} follows ${before}`)
  return `token ${token} after ${before}`
}

export const wait: Case = async (report, fleet) => {
  const { survivor, wiped, token } = await loseTwoDisks(fleet, {})
  await report.check('nobody is ready, and no lock is granted', async () => {
    await expectNoCluster(wiped, beyondResetMs)
    for (const replica of wiped) expect((await replica.waiting()) !== '', `${replica.host} is ready`)
    expect(!(await survivor.status()).ready, 'the survivor is ready')
    const outcome = await survivor.asOwner((client) => nextToken(client, 2_000).catch((error: unknown) => error))
    expect(isNitroError(outcome), `the request for a lock gave ${String(outcome)}`)
    return wiped[0].waiting()
  })
  await report.check("the survivor's snapshot recovers the data, with higher tokens", async () => {
    const file = join(fleet.directory, 'survivor.snap')
    await survivor.command('snapshot', 'save', file)
    await Promise.all(fleet.replicas.map((replica) => replica.stop().then(() => replica.wipe())))
    await wiped[0].command('snapshot', 'restore', file)
    for (const replica of fleet.replicas) replica.start()
    await fleet.settled()
    await expectMarker(fleet)
    return expectHigherToken(fleet, token)
  })
}

export const reset: Case = async (report, fleet) => {
  const { clusterId, survivor, token } = await loseTwoDisks(fleet, { onQuorumLoss: 'reset' })
  await report.check('the survivor stops, and its restart yields one empty cluster with higher tokens', async () => {
    await survivor.endsWith('QuorumLost', 2 * beyondResetMs)
    survivor.start()
    expect((await fleet.settled()).clusterId !== clusterId, 'the cluster has its old id')
    expect(!(await survivor.asOwner(hasMarker)), 'the new cluster has old data')
    return expectHigherToken(fleet, token)
  })
}
