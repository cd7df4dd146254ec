/** A virtual cluster whose leader's disk hangs. */
import { cluster } from 'nitrostate/testing'
import { print } from '../../0.2.0/engine/output.ts'

export async function virtualCluster(): Promise<void> {
  const three = cluster(3, { seed: 7 })
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  const { store } = await three.answer(three.client('alice').connect())
  const first = three.leader() ?? ''
  three.hangDisk(first)
  await three.answer(store.put('colour', 'blue', { timeoutMs: 60_000 }))
  await three.run(30_000)
  print('another member leads', (three.leader() ?? first) !== first)
}
