/** Tests restarting a cluster whose certificates all expired while its members were down. */
import { join } from 'node:path'
import { expect, sleep } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { SecureCluster, names } from './secure-cluster.ts'

const certificateMs = 5_000

export async function expired(report: Report, directory: string): Promise<void> {
  report.section('all certificates have ended while all members were down')
  const { cluster, owner, asOwner } = await SecureCluster.start({
    directory: join(directory, 'expired'),
    args: ['--certificate-ttl-ms', String(certificateMs)],
  })
  try {
    await owner.ok(`put before x ${asOwner}`)
    await Promise.all(names.map((name) => cluster.server(name).stop()))
    await sleep(certificateMs)
    await report.check('the cluster forms again', async () => {
      for (const name of names) cluster.start(name)
      await cluster.whole(names)
    })
    await report.check('the owner gets in', async () => {
      expect((await owner.ok(`get before ${asOwner}`)) === 'x', 'it reads something else')
    })
  } finally {
    await cluster.close()
  }
}
