/** Tests certificate renewal: clients keep writing for longer than their certificates are valid. */
import { join } from 'node:path'
import { served } from '../../../bench/budgets/limits.ts'
import { expect, recordFigure, sleep } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { SecureCluster } from './secure-cluster.ts'
import { ClientGroup } from './client-group.ts'

const certificateMs = 10_000

export async function renewal(report: Report, directory: string, isShort: boolean): Promise<void> {
  const [clients, seconds] = isShort ? [40, 15] : [200, 60]
  report.section(`${clients} clients write for ${seconds} s with certificates that count for ${certificateMs / 1000} s`)
  const closed = await SecureCluster.start({
    directory: join(directory, 'renewal'),
    args: ['--certificate-ttl-ms', String(certificateMs)],
  })
  const { cluster, owner, asOwner } = closed
  const crowd = new ClientGroup({
    kind: 'ours',
    clients,
    endpoints: cluster.endpoints(),
    prefix: 'shop/',
    pauseMs: 250,
  })
  try {
    const invite = await owner.invite(`invite --service shop/billing ${asOwner}`)
    await report.check('each gets an identity of its own', async () => {
      await crowd.order({ kind: 'connect', invite, identities: 'each' })
    })
    await report.check('no request fails', async () => {
      await crowd.order({ kind: 'write' })
      await sleep(seconds * 1000)
      const { requests, worstMs } = await crowd.order({ kind: 'stop' })
      crowd.check()
      expect(requests > 0, 'no request was made')
      recordFigure(served.duringRenewals, requests / clients / seconds)
      return `${requests} requests, the longest took ${worstMs.toFixed(0)} ms`
    })
  } finally {
    crowd.close()
    await cluster.close()
  }
}
