/** Tests how the operator adds, replaces and removes the members of an encrypted BFT cluster, and what stays refused. */
import { join } from 'node:path'
import { connect } from '../../../src/client/index.ts'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, expect, expectRefusal, liar, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { falseNames } from '../liar/false-names.ts'
import { identityBy } from './identity.ts'
import { Machine } from './machine.ts'
import { names } from './secure-cluster.ts'

export async function members(report: Report, parent: string): Promise<void> {
  const directory = join(parent, 'members')
  const dataDir = join(directory, 'n1')
  const entering = async () => ({ owner: await ownerOf(dataDir) })
  const cluster = await Cluster.make({ directory, founders: names, others: ['n4'], args: ['--tls', 'on'], entering })
  try {
    await cluster.startWhole(names)
    await falseNames(report, cluster, liar)
    report.section('the operator changes the members')
    const { trust } = await cluster.only('n1')
    const invite = async (): Promise<string> => (await trust.invite({ user: 'ada', role: 'root' })).invite
    const laptop = new Machine(directory, 'ada')
    await laptop.ok(`login ${await invite()}`)
    const readsAt = async (name: string): Promise<void> => {
      const read = await laptop.ok(`get k --endpoints ${cluster.at(name).address}`)
      expect(read === 'v', `${name} has ${read}`)
    }

    await report.check('a client with an identity asks several members', async () => {
      const identity = await identityBy(await invite())
      await using client = await connect({ endpoints: cluster.endpoints(cluster.founders), identity, agree: true })
      await client.store.put('k', 'v')
      expect((await client.store.get('k'))?.text() === 'v', 'it reads something else')
    })
    await report.check('learners, invited machines and transfers are refused', async () => {
      const server = `server --consensus bft --name n4 --data-dir ${join(directory, 'refused')} --listen ${cluster.at('n4').address}`
      await expectRefusal(
        (await cluster.only('n1')).admin.promoteMember('n2'),
        'PermissionDenied',
        /no learners, because/,
      )
      await expectRefusal(
        laptop.run(`${server} --invite ${await invite()}`),
        'ProtocolMismatch',
        /for machines, because/,
      )
      await expectRefusal(
        (await cluster.only('n1')).admin.transferLeadership(),
        'InvalidArgument',
        /no leadership.*because/,
      )
    })
    await report.check('a node is added by its fingerprint, and by no other', async () => {
      const node = cluster.start('n4', { join: ['n1'] })
      await node.wrote(/is no member yet/)
      const fingerprint = /fingerprint\W+([0-9a-f]{32})/.exec(node.stderr)?.[1]
      const add = `member add n4 ${cluster.at('n4').address} --operator-key ${cluster.operatorKey} --fingerprint`
      await expectRefusal(laptop.run(`${add} ${'0'.repeat(32)}`), 'CertificateInvalid', /another fingerprint/)
      await laptop.ok(`${add} ${fingerprint}`)
      await cluster.whole(['n4'])
      await readsAt('n4')
    })
    await report.check('a member that has lost its directory is replaced', async () => {
      await cluster.server('n3').kill()
      cluster.wipe('n3')
      await cluster.start('n3', { join: ['n1'] }).wrote(/is no member yet/)
      await laptop.ok(`member replace n3 ${cluster.at('n3').address} --operator-key ${cluster.operatorKey}`)
      await until('n3 serves the laptop', () => readsAt('n3').then(() => true))
    })
    await report.check('removing the liar with --stolen voids all that it could have issued', async () => {
      await laptop.ok(`member remove ${liar} --stolen --operator-key ${cluster.operatorKey} --data-dir ${dataDir}`)
      await laptop.refused('CertificateInvalid', `get k --endpoints ${cluster.at('n1').address}`)
      await using client = await connect({ endpoints: cluster.endpoints(), identity: await identityBy(await invite()) })
      expect((await client.store.get('k'))?.text() === 'v', 'it reads something else')
    })
  } finally {
    await cluster.close()
  }
}
