/** Measures the time of an app's first call, and the memory of apps that are idle or whose peer does not read. */
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { apps as limits } from '../../../bench/budgets/limits.ts'
import { record } from '../../../bench/harness/budget.ts'
import { median } from '../../../bench/harness/spread.ts'
import { recordFigure, sleep } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from './app-process.ts'
import { withFixture } from './fixture.ts'
import type { AppFixture } from './fixture.ts'

const attempts = 5
/** How long memory is watched. */
const settleMs = 2_000

export async function bounds(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('time and memory of apps')
  await withFixture(cluster, directory, 'bounds', async (fixture) => {
    await report.check('a first call among 1,000 services is answered', async () => {
      const thousand = await fixture.ready('thousand')
      const times: number[] = []
      for (let attempt = 0; attempt < attempts; attempt++) {
        const caller = fixture.start('first-call', { args: [String(attempt * 199)] })
        times.push(Number((await caller.prints(/^after [\d.]+ ms$/m)).split(' ')[1]))
        await caller.ends()
      }
      await thousand.stop()
      record(limits.firstCall, times)
      return `${median(times).toFixed(0)} ms`
    })

    const flood = await fixture.ready('flood')
    await report.check('a service streams to a caller that stops reading', async () => {
      const before = ownBytes(flood.pid)
      const reader = fixture.start('flood-reader')
      await reader.prints(/took/)
      return growth(flood, before)
    })
    await report.check('and to one that speaks HTTP', async () => {
      const before = ownBytes(flood.pid)
      const unread = await answerOf(`http://${await flood.prints(/^127\S+$/m)}/flood/pour`)
      const told = await growth(flood, before)
      unread.destroy()
      return told
    })
    await report.check('a caller streams to a service that stops reading', async () => {
      const writer = fixture.start('flood-writer')
      await writer.prints(/sends/)
      await flood.prints(/took/)
      return growth(writer, ownBytes(writer.pid))
    })

    const bare = await idleMemory(fixture, 'bare')
    // Without a cluster or a port, nothing would keep the process alive.
    const alone = { NITROSTATE_APP_ENDPOINTS: '', NITROSTATE_APP_LISTEN: '127.0.0.1:0' }
    await report.check('apps without a cluster start and rest', async () =>
      above(bare, await idleMemory(fixture, 'idle', alone)),
    )
    await report.check('so do apps of a cluster', async () => above(bare, await idleMemory(fixture, 'idle')))
  })
}

/** Resolves when the response headers arrive. The body is left unread. */
function answerOf(url: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request(url, { method: 'POST' }, resolve).once('error', reject).end()
  })
}

/** A process's anonymous memory, resident or swapped. It excludes Node's executable, which processes share. */
function ownBytes(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/status`, 'latin1').matchAll(/^(?:RssAnon|VmSwap):\s+(\d+) kB$/gm)
  return [...fields].reduce((sum, [, kilobytes]) => sum + Number(kilobytes) * 1024, 0)
}

async function growth(sender: AppProcess, before: number): Promise<string> {
  await sleep(settleMs)
  const grown = ownBytes(sender.pid) - before
  return `${recordFigure(limits.stoppedReader, grown / 1e6, 'the most of three ways to call')} more`
}

/** The median of the memory of several processes that have nothing to do. */
async function idleMemory(
  fixture: AppFixture,
  name: string,
  environment: Readonly<Record<string, string>> = {},
): Promise<number> {
  const apps = await Promise.all(Array.from({ length: attempts }, () => fixture.ready(name, { environment })))
  await sleep(settleMs)
  const resident = apps.map(({ pid }) => ownBytes(pid))
  await Promise.all(apps.map((app) => app.kill()))
  return median(resident)
}

function above(bare: number, resident: number): string {
  return `${megabytes(resident - bare)} above Node's ${megabytes(bare)}`
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`
