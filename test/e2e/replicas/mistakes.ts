/** Wrong settings get an error or a reason for waiting that names the mistake. */
import { expect } from '../harness/index.ts'
import type { Case } from './fleet.ts'
import { expectNoCluster } from './founding.ts'
import type { Options } from './replica.ts'

export const mistakes: Case = async (report, fleet) => {
  const refusals: readonly (readonly [string, Options, RegExp])[] = [
    ['discover with peers', { name: 'a', peers: { a: `127.0.0.1:${fleet.port}` } }, /peers/],
    ['discover with BFT', { consensus: 'bft' }, /bft/i],
    ['discover without TLS', { tls: 'off' }, /tls/i],
    ['discover without a secret', { joinSecret: undefined }, /join-?secret/i],
    ['a short secret', { joinSecret: 'short' }, /32/],
    ['a cluster with fewer founders than voters', { voters: 5 }, /bootstrap-?expect/i],
    ['a permission to found that never lapses', { foundUntil: '2999-01-01' }, /more than a week ahead/],
    ['reset where nobody may found', { onQuorumLoss: 'reset', bootstrapExpect: undefined }, /bootstrap-?expect/i],
  ]
  for (const [title, options, message] of refusals) {
    const [replica] = fleet.add(1, options)
    await report.check(`${title} is refused`, async () => {
      const { code } = await replica.start().process.end()
      const [error = ''] = /InvalidArgument: .*/.exec(replica.process.stderr) ?? []
      expect(code !== 0 && message.test(error), () => replica.tail())
      return error
    })
    await fleet.destroy([replica])
  }

  const expectWaiting = async (options: Options, reason: RegExp): Promise<string> => {
    const [replica] = fleet.add(1, options)
    const waiting = await replica.start().waitsFor(reason)
    await expectNoCluster([replica], 3_000)
    await fleet.retire([replica])
    return waiting
  }
  await report.check('a replica reports a name that does not resolve', () =>
    expectWaiting({ discover: `dns:misspelt.test:${fleet.port}` }, /misspelt\.test.*ENOTFOUND/),
  )

  await report.check('a replica that may not found a cluster prints the setting to add', () =>
    expectWaiting({ voters: 1, bootstrapExpect: 1, foundUntil: undefined }, /--found-until \d{4}-\d\d-\d\dT/),
  )

  // Each group sees only itself, while later replicas see both.
  const groups = [fleet.add(3), fleet.add(3)]
  for (const group of groups) for (const replica of group) fleet.publish(group, replica)
  await Promise.all(groups.map((group) => fleet.settled(group.map((replica) => replica.start()))))
  await report.check('a replica that sees two clusters joins neither, and says so', () =>
    expectWaiting({}, /(?:two|2) (?:different )?clusters/),
  )
  await fleet.destroy(groups[1])
  await report.check('a replica with a wrong secret stays out, and says why', () =>
    expectWaiting({ joinSecret: 'mistaken'.repeat(4) }, /join ?[sS]ecret/),
  )
  await report.check('a replica with the right secret is the only one to join', async () => {
    await fleet.grow(1)
    const { members } = await fleet.settled()
    expect(members.length === 4, `there are ${members.length} members`)
  })
}
