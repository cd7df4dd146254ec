/** Fills a quota with `etcdctl`, and recovers by etcd's usual procedure. */
import { expect, nitrostate } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { Ctl } from './ctl.ts'

const value = 'x'.repeat(100_000)

export async function space(report: Report, cluster: Cluster): Promise<void> {
  report.section('etcdctl: no space')
  const endpoints = cluster.endpoints()
  const ctl = new Ctl(endpoints)
  const config = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await nitrostate(['config', 'cluster', ...words, '--endpoints', endpoints.join()])
    expect(code === 0, `nitrostate config ends with ${code}: ${err}`)
    return out
  }
  const statusOf = async (path: string): Promise<number> => (await fetch(`http://${endpoints[0]}${path}`)).status

  await report.check("a put beyond the quota fails with etcd's error", async () => {
    const { usage } = JSON.parse(await config('-o', 'json')) as { readonly usage: { readonly bytes: number } }
    await config('set', 'quota-bytes', String(usage.bytes + 2.5 * value.length))
    for (const key of ['full/1', 'full/2']) await ctl.ok(['put', key], value)
    const { code, err } = await ctl.run(['put', 'full/3'], value)
    expect(code !== 0 && err.includes('Error: etcdserver: mvcc: database space exceeded'), err)
  })

  await report.check('every member shows NOSPACE in alarm list and endpoint status', async () => {
    for (const endpoint of endpoints) {
      for (const command of ['alarm list', 'endpoint status']) {
        const out = await ctl.at(endpoint).ok(command)
        expect(/memberID:[1-9]\d* alarm:NOSPACE$/.test(out), `${command} at ${endpoint}: ${out}`)
      }
    }
  })

  await report.check('/health fails, but no probe that would restart the member or keep deletes from it', async () => {
    const codes = await Promise.all(['/health', '/health?exclude=NOSPACE', '/livez', '/readyz'].map(statusOf))
    expect(codes.join() === '503,200,200,200', codes.join())
  })

  await report.check('alarm disarm alone leaves the alarm', async () => {
    expect((await ctl.ok('alarm disarm')) === '', 'it claims to have disarmed')
    expect((await ctl.ok('alarm list')).includes('NOSPACE'), 'the alarm is gone')
  })

  await report.check('del, compact, defrag and alarm disarm bring writes back', async () => {
    const [, revision] = /"revision":(\d+)/.exec(await ctl.ok('del --prefix full/ -w json')) ?? []
    for (const command of [`compact ${revision}`, 'defrag', 'alarm disarm']) await ctl.ok(command)
    for (const endpoint of endpoints)
      expect((await ctl.at(endpoint).ok('alarm list')) === '', `${endpoint} has an alarm`)
    expect((await statusOf('/health')) === 200, '/health still fails')
    await ctl.ok('endpoint health')
    await ctl.ok(['put', 'full/3'], value)
    await ctl.ok('del full/3')
  })
  await config('unset', 'quota-bytes')
}
