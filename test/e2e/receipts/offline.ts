/** Receipts from before and after two changes of members are checked when no member runs any more. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isNitroError } from '../../../base/index.ts'
import { verifyReceipt } from '../../../src/proofs/verify-receipt.ts'
import { expect, expectRefusal, liar, nitrostate } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { HostileCluster } from './hostile-cluster.ts'

interface Kept {
  readonly clusterId: string
  /** One of each epoch. */
  readonly receipts: readonly Uint8Array[]
}

export async function offline(report: Report, directory: string, isShort: boolean): Promise<void> {
  report.section('receipts, offline and after two changes of members')
  const { clusterId, receipts } = await collect(report, directory)
  const newest = receipts.at(-1) ?? new Uint8Array()
  const isRefused = (bytes: Uint8Array, options = {}): boolean => {
    try {
      verifyReceipt(bytes, { clusterId, ...options })
      return false
    } catch (error) {
      if (isNitroError(error, 'ReceiptInvalid')) return true
      throw error
    }
  }

  await report.check('the cluster id is enough to check the receipt of each epoch', () => {
    const proven = receipts.map((receipt) => verifyReceipt(receipt, { clusterId }))
    const found = proven.map(({ epoch, user, method }) => `${epoch} ${user} ${method}`).join()
    expect(found === '0 ada put,1 ada put,2 ada put', `they prove ${found}`)
    return `${receipts.map(({ length }) => length).join(', ')} bytes`
  })
  await report.check('it is refused with any byte changed, cut off or added', () => {
    let changes = 0
    for (let at = 0; at < newest.length; at += isShort ? 13 : 1, changes++) {
      const changed = newest.with(at, (newest[at] ?? 0) ^ (1 << (at % 8)))
      expect(isRefused(changed), `it is accepted with byte ${at} changed`)
      expect(isRefused(newest.subarray(0, at)), `its first ${at} bytes are accepted`)
    }
    expect(isRefused(Uint8Array.of(...newest, 0)), 'it is accepted with one more byte')
    return `${changes} bytes`
  })
  await report.check('it is refused for another cluster, and below the least epoch', () => {
    expect(isRefused(newest, { clusterId: '0'.repeat(64) }), 'it holds for another cluster')
    const refused = receipts.map((receipt) => isRefused(receipt, { minEpoch: 2 })).join()
    expect(refused === 'true,true,false', `with minEpoch 2, refused are ${refused}`)
  })
  await report.check('"trust verify" says the same', async () => {
    const verify = (bytes: Uint8Array) => {
      const file = join(directory, 'put.receipt')
      writeFileSync(file, bytes)
      return nitrostate(['trust', 'verify', file, '--cluster', clusterId])
    }
    const { code, out, err } = await verify(newest)
    expect(code === 0 && out.includes('app/epoch-2'), `it ends with ${code}:\n${out}${err}`)
    await expectRefusal(verify(newest.with(newest.length - 1, (newest.at(-1) ?? 0) ^ 1)), 'ReceiptInvalid', /./)
  })
}

/** One client writes in each epoch. Its only endpoint is the liar, which the second change removes. */
async function collect(report: Report, directory: string): Promise<Kept> {
  await using hostile = await HostileCluster.start({ directory, others: ['n4'] })
  const { cluster, clusterId } = hostile
  const receipts: Uint8Array[] = []
  const { store } = await hostile.connect([liar], {
    identity: await hostile.identity('ada'),
    verify: { onReceipt: (receipt, { method }) => void (method === 'put' && receipts.push(receipt)) },
  })
  await report.check(
    'a client follows when a member is added, and when the one that it was given is removed',
    async () => {
      await store.put('app/epoch-0', 'paid')
      cluster.start('n4', { join: ['n1'] })
      await cluster.changeMembers('add', ['n4'])
      await store.put('app/epoch-1', 'paid')
      await cluster.changeMembers('remove', [liar], '--force')
      await store.put('app/epoch-2', 'paid')
    },
  )
  return { clusterId, receipts }
}
