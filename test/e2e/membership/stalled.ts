/** Tests a leader whose disk hangs for good: the others go on, it says why, and it can be stopped and started again. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, expect, until } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'

const names = ['n1', 'n2', 'n3']

/**
 * Opening a named pipe without a writer blocks a thread of libuv's pool, as a call to a hung disk does. The threads to
 * which the node then turns do not answer either.
 */
const blockPoolOnSignal = (pipe: string): string => `process.on('SIGUSR2', () => {
  for (let thread = 0; thread < 64; thread++) require('node:fs').open(${JSON.stringify(pipe)}, 'r', () => {})
  require('node:worker_threads').Worker.prototype.postMessage = () => {}
  console.error('the pool is blocked')
})`

export async function stalledLeader({ report, directory }: ScenarioContext): Promise<void> {
  report.section("all of the leader's file operations hang")
  const cluster = await Cluster.make({ directory, founders: names, args: ['--shutdown-grace-ms', '2000'] })
  const [pipe, preload] = [join(directory, 'pipe'), join(directory, 'block.cjs')]
  execFileSync('mkfifo', [pipe])
  writeFileSync(preload, blockPoolOnSignal(pipe))
  try {
    for (const name of names) cluster.start(name, { environment: { NODE_OPTIONS: `--require "${preload}"` } })
    const leader = await cluster.whole(names)
    const server = cluster.server(leader)
    const page = async (path: string) => (await fetch(`http://${cluster.at(leader).address}${path}`)).text()
    const { store } = await cluster.client()
    await store.put('key', 'before')
    process.kill(server.pid, 'SIGUSR2')
    await server.wrote(/the pool is blocked/)
    await report.check('writes go on', async () => {
      const startedMs = performance.now()
      for (let at = 0; at < 5; at++) await store.put('key', `${at}`)
      return `five puts in ${(performance.now() - startedMs).toFixed(0)} ms`
    })
    await report.check('/readyz and /metrics say why', async () => {
      await until('the reason is shown', async () => (await page('/readyz')).includes('the disk is stalled'))
      const metrics = await page('/metrics')
      expect(/^nitrostate_disk_pending_write_seconds\S* [1-9]/m.test(metrics), 'no metric shows the write')
    })
    await report.check('SIGTERM ends the process, and the member comes back whole', async () => {
      void server.stop()
      await server.end()
      cluster.start(leader)
      await cluster.whole(names)
      return cluster.hashesAgree(names)
    })
  } finally {
    await cluster.close()
  }
}
