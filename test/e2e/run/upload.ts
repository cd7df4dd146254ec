/** The largest folder there may be goes into a cluster that is busy. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runnerMemory } from '../../../bench/budgets/limits.ts'
import { runLimits, sourcesPrefix } from '../../../src/runner/codec.ts'
import { expect, sleep } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { refused } from './releases.ts'
import { onStage } from './stage.ts'

const writers = 100
const runnerMbMax = runnerMemory.limit
/** For the other files, and what gzip adds to bytes that it can't compress. */
const roomBytes = 16 << 10

/** Runs the part. */
export function upload(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('a folder of 8 MiB')
  return onStage(cluster, directory, 'upload', async (stage) => {
    const folder = stage.folder('large', {
      'server.js': "require('node:http').createServer().listen(process.env.PORT, process.env.HOST)",
    })
    writeFileSync(join(folder, 'film'), randomBytes(runLimits.folderBytesMax - roomBytes))
    const runner = await stage.runner('m1')
    await report.check(`is run while ${writers} clients write, and no leader changes`, async () => {
      const clients = []
      for (let at = 0; at < writers; at++) clients.push(await cluster.client())
      const terms = async (): Promise<string> =>
        String(await Promise.all(cluster.running.map(async (name) => (await cluster.status(name))?.term)))
      const before = await terms()
      let [writes, isOver] = [0, false]
      const writing = clients.map(async (client, at) => {
        for (; !isOver; writes++) {
          await client.store.put(`upload/${at}`, String(writes))
          await sleep(10)
        }
        await client.store.delete(`upload/${at}`)
        await client.close()
      })
      const startMs = performance.now()
      const told = await stage.ok('run large').finally(() => (isOver = true))
      const seconds = (performance.now() - startMs) / 1000
      await Promise.all(writing)
      const after = await terms()
      expect(after === before, `the terms were ${before}, and are ${after}`)
      expect(writes >= 5 * writers, `there were only ${writes} writes`)
      return `${seconds.toFixed(1)} s, ${writes} writes; ${told}`
    })
    await report.check(`the runner has unpacked it within ${runnerMbMax} MB`, () => {
      const { most } = runner.memoryMb()
      expect(most < runnerMbMax, `it has taken ${most.toFixed(0)} MB`)
      return `${most.toFixed(0)} MB`
    })
    await report.check('with a little more it is refused, and told of git and npm', () => {
      writeFileSync(join(folder, 'trailer'), randomBytes(2 * roomBytes))
      return refused(stage, 'run large', /RequestTooLarge: .*film 8.4 MB.* git .* npm /)
    })
    await report.check('its pieces go with the service', async () => {
      const pieces = async (): Promise<number> =>
        (await stage.client.store.range({ prefix: sourcesPrefix('default'), countOnly: true })).count
      const before = await pieces()
      await stage.ok('service remove large')
      expect(before === 128 && (await pieces()) === 0, `there were ${before} pieces, and some are left`)
    })
  })
}
