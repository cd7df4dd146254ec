/** Sends a follower the largest requests that the settings allow. With the default timeouts, none may cause an election. */
import { Etcd3 } from 'etcd3'
import { maxChangedKeys, maxPreviousBytes } from '../../../execution/format/limits.ts'
import { recordHeaderBytes } from '../../../execution/keys/record.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

const prefix = '/registry/endpointslices/production/'
const shortKeyBytes = 64
/** Kubernetes allows 63 bytes for a namespace and 253 for a name. */
const longKeyBytes = '/registry/endpointslices/'.length + 63 + 1 + 253
const range = { key: Buffer.from(prefix), range_end: Buffer.from(prefix.replace(/.$/, '0')) }
const value = Buffer.alloc(Math.floor(maxPreviousBytes / maxChangedKeys) - recordHeaderBytes - shortKeyBytes)

export async function maxima(report: Report, cluster: Cluster): Promise<void> {
  report.section('the maxima of the settings')
  const { running } = cluster
  const leader = await cluster.whole(running)
  const { admin, store } = await cluster.client()
  await admin.configure({ leaseKeys: maxChangedKeys, transactionKeys: maxChangedKeys, previousBytes: maxPreviousBytes })
  const hosts = cluster.endpoints(running.filter((name) => name !== leader).slice(0, 1))
  const client = new Etcd3({ hosts, grpcOptions: { 'grpc.max_receive_message_length': -1 } })
  let deletions = 0
  const watcher = await client.watch().prefix(prefix).only('delete').create()
  watcher.on('delete', () => deletions++)

  const check = (name: string, keyBytes: number, remove: (lease: string) => Promise<unknown>): Promise<unknown> =>
    report.check(`${name} ${maxChangedKeys} keys of ${keyBytes} bytes without an election`, async () => {
      const { ID: lease } = await client.leaseClient.leaseGrant({ TTL: 600 })
      for (let from = 0; from < maxChangedKeys; from += 125) {
        const keys = Array.from({ length: 125 }, (_, at) =>
          Buffer.from(prefix + String(from + at).padStart(keyBytes - prefix.length, '-')),
        )
        await client.kv.txn({ success: keys.map((key) => ({ request_put: { key, value, lease } })) })
      }
      const term = await cluster.term()
      deletions = 0
      await remove(lease)
      await until('the watch has all deletions', () => deletions === maxChangedKeys)
      expect((await store.range({ prefix, countOnly: true })).count === 0, 'keys are left')
      await cluster.hashesAgree(running)
      expect((await cluster.term()) === term, 'there was an election')
    })

  try {
    await check('a lease ends with', longKeyBytes, (ID) => client.leaseClient.leaseRevoke({ ID }))
    await check('a request deletes', longKeyBytes, async (ID) => {
      await client.kv.deleteRange(range)
      await client.leaseClient.leaseRevoke({ ID })
    })
    await check('a transaction deletes and returns', shortKeyBytes, async (ID) => {
      const { responses } = await client.kv.txn({ success: [{ request_delete_range: { ...range, prev_kv: true } }] })
      expect(responses[0]?.response_delete_range.prev_kvs.length === maxChangedKeys, 'previous records are missing')
      await client.leaseClient.leaseRevoke({ ID })
    })
  } finally {
    await watcher.cancel()
    client.close()
    await admin.configure({ leaseKeys: null, transactionKeys: null, previousBytes: null })
  }
}
