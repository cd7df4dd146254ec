/** Lets the Byzantine member's key dial an honest member under the name of another, while clients write. */
import { systemRandom, systemScheduler } from '../../../base/index.ts'
import { clientHello, connectSession } from '../../../net/index.ts'
import type { Encryption, Link } from '../../../net/index.ts'
import { wsTransport } from '../../../net/node.ts'
import { ownerOf } from '../../../src/index.ts'
import { impersonate, impersonations } from '../../simulator/byzantine/impersonation.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

const scheduler = systemScheduler
const timeoutMs = 10_000
const encryption: Encryption = { accepts: () => 'never', dials: () => 'also' }

/** Uses TLS if the cluster does. */
export async function falseNames(report: Report, cluster: Cluster, liar: string): Promise<void> {
  report.section(`${liar} dials n2 under the name of n1`)
  const transport = wsTransport({ scheduler, encryption })
  const dial = (name: string): Promise<Link> => transport.dial(cluster.at(name).address, { timeoutMs })
  await until('flag 12 is on', async () => (await cluster.status('n2'))?.active.includes('flag 12'))
  const hello = clientHello(liar, systemRandom.bytes(16))
  const session = await connectSession(await dial('n1'), hello, { scheduler, timeoutMs, verify: () => undefined })
  session.close()
  const { keys } = await (await cluster.only('n1')).admin.card()
  const own = await ownerOf(cluster.at(liar).dataDir)
  const attempt = {
    victim: { ...session.remote, keys },
    dialVictim: () => dial('n1'),
    sign: (message: Uint8Array) => own.sign(message),
    scheduler,
  }
  for (const way of impersonations) {
    await report.check(`it is refused: ${way}`, async () => {
      const outcome = await impersonate({ ...attempt, way, link: await dial('n2') })
      const refusal = way === 'older release' ? 'UnsupportedVersion' : 'CertificateInvalid'
      expect(outcome === refusal, `it gets ${outcome}, not ${refusal}`)
    })
  }
  await report.check('n2 logs the attempt', async () => {
    await cluster.server('n2').wrote(/n1 does not prove who it is/)
  })
}
