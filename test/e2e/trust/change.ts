/** Tests switching a cluster from plain text to TLS and back, one member at a time, without errors for its clients. */
import { join } from 'node:path'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { names } from './secure-cluster.ts'
import { ClientGroup } from './client-group.ts'
import { Machine } from './machine.ts'

export async function change(report: Report, directory: string, isShort: boolean): Promise<void> {
  const clients = isShort ? 10 : 50
  report.section(`from plain text to TLS and back, while ${clients} clients write`)
  const args: string[] = []
  const dataDir = (name: string): string => join(directory, 'change', name)
  // A local owner may connect without TLS, but tries TLS first.
  const entering = async (): Promise<{ owner: Awaited<ReturnType<typeof ownerOf>> }> => ({
    owner: await ownerOf(dataDir(names[0] ?? '')),
  })
  const cluster = await Cluster.make({ directory: join(directory, 'change'), founders: names, args, entering })
  const owner = new Machine(directory, 'owner-of-change')
  const asOwner = `--data-dir ${dataDir(names[0] ?? '')}`
  const crowd = new ClientGroup({
    kind: 'ours',
    clients,
    endpoints: cluster.endpoints(),
    prefix: 'shop/',
    pauseMs: 100,
  })
  const restart = async (mode: string): Promise<void> => {
    args.splice(0, args.length, '--tls', mode)
    for (const name of cluster.founders) {
      await cluster.server(name).stop()
      cluster.start(name)
      await cluster.whole(cluster.founders)
    }
  }
  const plainLeft = async (): Promise<number> => {
    const rows = JSON.parse(await owner.ok(`trust status ${asOwner} -o json`)) as { plainConnections: number }[]
    return rows.reduce((sum, { plainConnections }) => sum + plainConnections, 0)
  }
  try {
    args.push('--tls', 'off')
    await cluster.startWhole(names)
    await crowd.order({ kind: 'connect', identities: 'one' })
    await crowd.order({ kind: 'write' })
    await report.check('members restart with --tls both', () => restart('both'))
    await report.check('clients take identities', async () => {
      const invite = await owner.invite(`invite --service shop/billing ${asOwner}`)
      await crowd.order({ kind: 'connect', invite, identities: 'one' })
      await until('nobody is plain any more', async () => (await plainLeft()) === 0)
    })
    await report.check('trust require ends plain text', async () => {
      await owner.ok(`trust require ${asOwner}`)
      const told = await owner.refused('EncryptionRequired', `get shop/0 --endpoints ${cluster.endpoints().join(',')}`)
      expect(told.includes('nitrostate login'), told)
    })
    await report.check('members restart with --tls on', () => restart('on'))
    await report.check('trust allow-plain and --tls both lead back', async () => {
      await owner.ok(`trust allow-plain ${asOwner}`)
      await restart('both')
      await crowd.order({ kind: 'connect', identities: 'one' })
    })
    await report.check('members restart with --tls off', () => restart('off'))
    await report.check('no request has failed', async () => {
      const { requests, worstMs } = await crowd.order({ kind: 'stop' })
      crowd.check()
      return `${requests} requests, the longest took ${worstMs.toFixed(0)} ms`
    })
  } finally {
    crowd.close()
    await cluster.close()
  }
}
