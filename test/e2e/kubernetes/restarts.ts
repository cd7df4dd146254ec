/** Restarts and kills members while both API servers take creates, and a watch on each of them follows. */
import assert from 'node:assert/strict'
import { until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { ControlPlane } from './control-plane.ts'

const path = '/api/v1/namespaces/load/configmaps'

export async function restarts(report: Report, cluster: Cluster, plane: ControlPlane) {
  await plane.kubectl('create', 'namespace', 'load')
  const watches = [await plane.watch(path, 0), await plane.watch(path, 1)]
  const created: string[] = []
  const failures: string[] = []
  const load = { next: 0, isOver: false }
  const writers = Array.from({ length: 16 }, async (_, at) => {
    while (!load.isOver) {
      const name = `load-${load.next++}`
      await plane.call(path, { metadata: { name } }, at % 2).then(
        () => created.push(name),
        (error) => failures.push(error.message),
      )
    }
  })
  const moreCreates = () => {
    const goal = created.length + 500
    return until('500 more creates', () => created.length >= goal)
  }

  await report.check('a rolling restart of all members fails no write', async () => {
    const leader = await cluster.whole(cluster.founders)
    for (const name of [...cluster.founders.filter((one) => one !== leader), leader]) {
      await moreCreates()
      assert.equal((await cluster.server(name).stop()).code, 0)
      cluster.start(name)
      await cluster.whole(cluster.founders)
    }
    await moreCreates()
    assert.deepEqual(failures, [])
    return `${created.length} creates`
  })

  const leader = await cluster.whole(cluster.founders)
  await cluster.server(leader).kill()
  await moreCreates()
  cluster.start(leader)
  await cluster.whole(cluster.founders)
  load.isOver = true
  await Promise.all(writers)

  const prefix = '/registry/configmaps/load/'
  const stored = []
  for await (const entry of (await cluster.client()).store.entries({ prefix: `${prefix}load-` })) stored.push(entry)
  const names = stored
    .sort((a, b) => a.modRevision - b.modRevision)
    .map((entry) => entry.keyText().slice(prefix.length))
  await report.check('killing the leader loses no write', () => {
    const found = new Set(names)
    assert.deepEqual(
      created.filter((name) => !found.has(name)),
      [],
    )
    return `${created.length} acknowledged, ${failures.length} without an answer`
  })
  await report.check('both watches have every event once, in order', async () => {
    for (const events of watches) {
      const seen = () =>
        events.map(({ object }) => object.metadata.name ?? object.message).filter((name) => name !== 'kube-root-ca.crt')
      await until('the watch has caught up', () => seen().length >= names.length, { why: () => seen().at(-1) })
      assert.deepEqual(seen(), names)
    }
  })
}
