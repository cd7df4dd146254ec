/** Tests draws (the random beacon) in the cases that only BFT has: forgeries, and growing from four members to seven. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, expect, expectRefusal, liar } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'
import { checkForgedDraws, drawForgeries } from '../liar/draws.ts'
import { commandOutput, firstKey, runCommand, sameOnAll, waitForHolders } from './assertions.ts'

const founders = ['n1', 'n2', 'n3']

export async function forged({ report, directory }: ScenarioContext): Promise<void> {
  report.section('a member that forges dealings and draws')
  const cluster = await Cluster.make({ directory, founders, lies: drawForgeries })
  try {
    await cluster.startWhole(founders)
    await cluster.whole([liar])
    await checkForgedDraws(report, cluster, liar)
  } finally {
    await cluster.close()
  }
}

export async function seven({ report, directory }: ScenarioContext): Promise<void> {
  report.section('four members become seven')
  const others = ['n4', 'n5', 'n6']
  const cluster = await Cluster.make({ directory, founders, others })
  try {
    await cluster.startWhole(founders)
    const key = await firstKey(cluster)
    const value = await sameOnAll(cluster, key, 'lottery/7')
    await report.check('all seven get a share, and the threshold is 3', async () => {
      for (const name of others) cluster.start(name, { join: founders })
      await cluster.changeMembers('add', others)
      await waitForHolders(cluster, [...cluster.founders, ...others])
      const threshold = (await cluster.status('n6'))?.draws?.threshold
      expect(threshold === 3, `it is ${threshold}`)
    })
    await report.check('with two silent, the other five draw with the same key', async () => {
      await Promise.all([liar, 'n1'].map((name) => cluster.server(name).kill()))
      expect((await sameOnAll(cluster, key, 'lottery/7')) === value, 'the old name has another value')
      await sameOnAll(cluster, key, 'two/silent')
    })
    await report.check('they deal it again by themselves, when one of them has lost its share', async () => {
      await cluster.server('n2').stop()
      rmSync(join(cluster.at('n2').dataDir, 'shares'))
      cluster.start('n2')
      await waitForHolders(cluster, cluster.running)
      await sameOnAll(cluster, key, 'dealt/again')
    })
    await report.check('one of these five holders is removed only with --force', async () => {
      const line = `member remove n6 --operator-key ${cluster.operatorKey}`
      await expectRefusal(runCommand(cluster, line), 'UnsafeMembershipChange', /5 of the holders[^]*--force/)
      await commandOutput(cluster, `${line} --force`)
    })
  } finally {
    await cluster.close()
  }
}
