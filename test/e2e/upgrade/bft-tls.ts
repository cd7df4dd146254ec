/** Switches an upgraded BFT cluster from plain text to TLS, member by member and under load. */
import { connect } from '../../../src/client/index.ts'
import { ownerOf } from '../../../src/index.ts'
import { Load, expect, expectRefusal, nitrostate, until } from '../harness/index.ts'
import type { Cluster, ExpectedState, Report } from '../harness/index.ts'
import { identityBy } from '../trust/identity.ts'

const writes = 20
const pauseMs = 20

/** `useTls` sets the option `--tls` for later starts. */
export async function switchToTls(
  report: Report,
  cluster: Cluster,
  promises: ExpectedState,
  useTls: (mode: string) => void,
): Promise<void> {
  report.section('the upgraded cluster is switched to TLS')
  const names = cluster.running
  const endpoints = cluster.endpoints()
  const asOwner = async (name: string) =>
    connect({ endpoints: cluster.endpoints([name]), owner: await ownerOf(cluster.at(name).dataDir) })
  const command = async (line: string): Promise<string> => {
    const { code, err, out } = await nitrostate([...line.split(' '), '--data-dir', cluster.at('n1').dataDir])
    expect(code === 0, `nitrostate ${line}: ${err}`)
    return out
  }
  const restart = async (mode: string, load: Load): Promise<void> => {
    useTls(mode)
    for (const name of names) {
      await cluster.server(name).stop()
      await load.progress(writes)
      cluster.start(name)
      await until(`${name} is ready`, async () => {
        await using client = await asOwner(name)
        return (await client.admin.status()).ready
      })
    }
  }
  await command('config cluster set quota-bytes 0')
  const client = await cluster.client()
  await client.store.deleteRange({ prefix: 'quota/' })
  const plain = new Load([client], promises)
  let secure: Load | undefined
  try {
    plain.start(pauseMs)
    await report.check('members restart with --tls both', () => restart('both', plain))
    const identity = await identityBy((await client.trust.invite({ user: 'ada', role: 'root' })).invite)
    await using single = await connect({ endpoints, identity })
    await using agreeing = await connect({ endpoints, identity, agree: true })
    const load = new Load([single, agreeing], promises)
    secure = load
    load.start(pauseMs)
    await plain.stop()
    await report.check('trust require ends plain text', async () => {
      await command('trust require')
      await load.progress(writes)
      await expectRefusal(connect({ endpoints }), 'EncryptionRequired', /plain text/)
    })
    await report.check('members restart with --tls on', () => restart('on', load))
    await report.check('no request has failed, and every member has each write once', async () => {
      await load.stop()
      const failures = [...plain.failures, ...load.failures]
      expect(failures.length === 0, failures.join('\n'))
      for (const name of names) {
        await using member = await asOwner(name)
        const found = new Map<string, string>()
        for await (const entry of member.store.entries({ prefix: '' }))
          found.set(Buffer.from(entry.key).toString(), entry.text())
        promises.verify(name, found)
      }
      return `${load.acknowledged} writes`
    })
  } finally {
    await Promise.all([plain.stop(), secure?.stop()])
  }
}
