/** Tests uploading a service's code folder of the maximum size to a busy cluster. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { upload as aims } from '../../../bench/budgets/limits.ts'
import { runLimits, sourcesPrefix } from '../../../src/platform/runner/codec.ts'
import { expect, isBft, recordFigure, sleep } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { peakMemory } from './daemon.ts'
import { refused } from './releases.ts'
import { withFixture } from './fixture.ts'

const writers = 100
/** Headroom for the other files, and for gzip's overhead on incompressible data. */
const roomBytes = 16 << 10

export function upload(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('a folder of 8 MiB')
  return withFixture(cluster, directory, 'upload', async (fixture) => {
    const folder = fixture.folder('large', {
      'server.js': "require('node:http').createServer().listen(process.env.PORT, process.env.HOST)",
    })
    writeFileSync(join(folder, 'film'), randomBytes(runLimits.folderBytesMax - roomBytes))
    const runner = await fixture.runner('m1')
    await report.check(`is run while ${writers} clients write`, async () => {
      const clients = []
      for (let at = 0; at < writers; at++) clients.push(await cluster.client())
      const termBefore = await cluster.term()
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
      const told = await fixture.ok('run large').finally(() => (isOver = true))
      const seconds = (performance.now() - startMs) / 1000
      await Promise.all(writing)
      // On BFT the term is the view, which rises with every block.
      if (isBft()) return `${seconds.toFixed(1)} s, ${writes} writes; ${told}`
      const elections = recordFigure(aims.elections, (await cluster.term()) - termBefore)
      recordFigure(aims.writes, writes / writers)
      return `${seconds.toFixed(1)} s, ${writes} writes, the term has risen ${elections}; ${told}`
    })
    report.note(`the runner has taken ${peakMemory(runner)}`)
    await report.check('with a little more it is refused, and told of git and npm', () => {
      writeFileSync(join(folder, 'trailer'), randomBytes(2 * roomBytes))
      return refused(fixture, 'run large', /RequestTooLarge: .*film 8.4 MB.* git .* npm /)
    })
    await report.check('its pieces go with the service', async () => {
      const pieces = async (): Promise<number> =>
        (await fixture.client.store.range({ prefix: sourcesPrefix('default'), countOnly: true })).count
      const before = await pieces()
      await fixture.ok('service remove large')
      expect(before === 128 && (await pieces()) === 0, `there were ${before} pieces, and some are left`)
    })
  })
}
