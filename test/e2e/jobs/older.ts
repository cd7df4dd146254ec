/** A consumer of release 0.2.0 takes over a group in which keys wait and later events are handled. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { silentLogger } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import type { App, ConsumeOptions, Consumer } from '../../../src/platform/service/index.ts'
import { packedReleases } from '../../compat/builds.ts'
import { unpacked } from '../../sim/run/older.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

const jobs = ['a1', 'b1', 'c1', 'a2', 'b2', 'c2', 'b3', 'a3']

export async function older(report: Report, cluster: Cluster): Promise<void> {
  const [release] = process.env['NITROSTATE_RELEASES'] ? packedReleases('0.2.0') : []
  report.section(`a consumer of release 0.2.0${release === undefined ? ': left out without NITROSTATE_RELEASES' : ''}`)
  if (release === undefined) return
  const entry = join(unpacked(release), 'dist/src/service/index.js')
  const released = (await import(pathToFileURL(entry).href)) as { createApp: typeof createApp }
  const options = { cluster: cluster.endpoints(), logger: silentLogger }
  const [app, olderApp] = [createApp(options), released.createApp(options)]
  try {
    await report.check('it finishes the jobs of waiting keys and a delayed one, and repeats no effect', async () => {
      const stream = app.stream('mixed', { partitions: 1 })
      const effects = app.stream('mixed-effects')
      for (const job of jobs) await stream.append(job, { key: job.charAt(0) })
      const failing = await consume(app, /^[ac]/, { order: 'key', retryForMs: 3_600_000 })
      await until('the key b is done', async () => (await effects.status()).last === 3)
      await consume(olderApp, /^$/, {})
      await failing.close()
      await stream.append('b4', { key: 'b', delayMs: 500 })
      await until(
        'the group is at the end',
        async () => (await stream.status()).groups[0]?.position === jobs.length + 2,
      )
      const found = []
      for await (const { value } of effects.read({ from: 1 })) found.push(value)
      expect(found.join(' ') === 'b1 b2 b3 a1 c1 a2 c2 a3 b4', `the effects are ${found.join(' ')}`)
    })
  } finally {
    await Promise.all([app.close(), olderApp.close()])
  }
}

async function consume(app: App, failing: RegExp, options: Partial<ConsumeOptions>): Promise<Consumer> {
  await app.state()
  return app.stream<string>('mixed').consume(
    'workers',
    async ({ value }, context) => {
      if (failing.test(value)) throw new Error('not yet')
      await context.txn().then(app.stream('mixed-effects').appended(value)).commit()
    },
    { from: 'earliest', ...options },
  )
}
