/** Tests many etcd clients on one server, each with its own connection. */
import { Etcd3 } from 'etcd3'
import { until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

const count = 24

export async function crowd(report: Report, cluster: Cluster): Promise<void> {
  report.section('many connections to one server')
  const names = [...cluster.places.keys()]
  const leader = await cluster.whole(names)
  // Otherwise they would share one connection.
  const grpcOptions = { 'grpc.use_local_subchannel_pool': 1 }
  const clients = Array.from({ length: count }, () => new Etcd3({ hosts: cluster.endpoints([leader]), grpcOptions }))
  const seen: string[][] = clients.map(() => [])
  try {
    await report.check(`${count} clients write, and each sees what all have written`, async () => {
      await Promise.all(
        clients.map(async (client, at) => {
          const watcher = await client.watch().prefix('crowd/').create()
          watcher.on('put', ({ value }) => seen[at]?.push(String(value)))
        }),
      )
      await Promise.all(clients.map((client, at) => client.put(`crowd/${at}`).value('x')))
      await until('all events everywhere', () => seen.every((values) => values.length === count))
    })
  } finally {
    for (const client of clients) client.close()
  }
}
