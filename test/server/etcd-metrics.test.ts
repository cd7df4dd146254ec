/** The metrics under etcd's names. */
import { expect, test } from 'vitest'
import { etcdAliases, withEtcdMetrics } from '../../src/server/etcd-metrics.ts'
import { prometheusMetrics } from '../../src/monitoring/index.ts'
import { openWorld } from '../gateway/etcd/world.ts'
import { readSource } from '../sources.ts'

test('follow the node and its calls, and have a quota only if one is set', async ({ onTestFinished }) => {
  const metrics = prometheusMetrics()
  const world = await openWorld({ metrics })
  onTestFinished(() => world.close())
  const scrape = async () => {
    await world.time.pass(2_000)
    return withEtcdMetrics(await metrics.render(), world.gateway.calls())
  }
  expect(await scrape()).not.toContain('etcd_server_quota_backend_bytes')
  await world.node.admin.configure({ quotaBytes: 5_000_000 })
  for (const key of ['YQ==', 'Yg==', '']) await world.post('/v3/kv/put', { key, value: btoa('x'.repeat(1000)) })
  const { json: status } = await world.post('/v3/maintenance/status', {})
  expect(status).toMatchObject({ dbSizeQuota: '5000000', dbSize: String((await world.node.admin.usage()).bytes) })
  const text = await scrape()
  const labels = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'
  expect(text.split('\n')).toEqual(
    expect.arrayContaining([
      'etcd_server_has_leader 1',
      `etcd_server_version{server_version="${status.version}"} 1`,
      'etcd_server_quota_backend_bytes 5000000',
      `etcd_mvcc_db_total_size_in_bytes ${status.dbSize}`,
      `grpc_server_started_total{${labels}} 3`,
      `grpc_server_handled_total{grpc_code="OK",${labels}} 2`,
      `grpc_server_handled_total{grpc_code="InvalidArgument",${labels}} 1`,
    ]),
  )
  for (const alias of Object.keys(etcdAliases)) expect(text).toContain(`# TYPE ${alias} `)
})

test('are listed in the manual', () => {
  const { text } = readSource('docs/reference/etcd-compatibility.md')
  for (const [alias, name] of Object.entries(etcdAliases)) expect(text).toContain(`| \`${alias}\` | \`${name}\` |`)
})
