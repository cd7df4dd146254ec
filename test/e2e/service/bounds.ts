/** What apps may need at most: time for a first call, and memory. */
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { apps as limits } from '../../../bench/budgets/limits.ts'
import { record } from '../../../bench/harness/budget.ts'
import type { Budget } from '../../../bench/harness/budget.ts'
import { median } from '../../../bench/harness/spread.ts'
import { expect, sleep } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from './app-process.ts'
import { onStage } from './stage.ts'
import type { Stage } from './stage.ts'

const firstCallMs = limits.firstCall.limit
const attempts = 5
/** How long memory is watched. */
const settleMs = 2_000

/** The most that a sender has grown. */
let mostGrown = 0

/** Runs the part. */
export async function bounds(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('time and memory of apps')
  await onStage(cluster, directory, 'bounds', async (stage) => {
    await report.check(`a first call among 1,000 services takes less than ${firstCallMs} ms`, async () => {
      const thousand = await stage.ready('thousand')
      const times: number[] = []
      for (let attempt = 0; attempt < attempts; attempt++) {
        const caller = stage.start('first-call', { args: [String(attempt * 199)] })
        times.push(Number((await caller.prints(/^after [\d.]+ ms$/m)).split(' ')[1]))
        await caller.ends()
      }
      await thousand.stop()
      record(limits.firstCall, times)
      expect(median(times) < firstCallMs, `they took ${times.map((ms) => ms.toFixed(0)).join(', ')} ms`)
      return `${median(times).toFixed(0)} ms`
    })

    const flood = await stage.ready('flood')
    await report.check('a caller that stops reading does not fill the service', async () => {
      const before = ownBytes(flood.pid)
      const reader = stage.start('flood-reader')
      await reader.prints(/took/)
      return grewLittle(flood, before)
    })
    await report.check('neither does one that speaks HTTP', async () => {
      const before = ownBytes(flood.pid)
      const unread = await answerOf(`http://${await flood.prints(/^127\S+$/m)}/flood/pour`)
      const told = await grewLittle(flood, before)
      unread.destroy()
      return told
    })
    await report.check('a service that stops reading does not fill its caller', async () => {
      const writer = stage.start('flood-writer')
      await writer.prints(/sends/)
      await flood.prints(/took/)
      return grewLittle(writer, ownBytes(writer.pid))
    })

    const bare = await resting(stage, 'bare')
    await report.check(`an idle app with a node in memory needs less than ${limits.withNode.limit} MB`, async () =>
      above(bare, await resting(stage, 'idle', { NITROSTATE_APP_ENDPOINTS: '' }), limits.withNode),
    )
    await report.check(`an idle app of a cluster needs less than ${limits.inCluster.limit} MB`, async () =>
      above(bare, await resting(stage, 'idle'), limits.inCluster),
    )
  })
}

/** The beginning of an answer, of which nothing more is read. */
function answerOf(url: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request(url, { method: 'POST' }, resolve).once('error', reject).end()
  })
}

/** Memory that a process has written to, also where the kernel has put it aside. Not the program of Node, which processes share. */
function ownBytes(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/status`, 'latin1').matchAll(/^(?:RssAnon|VmSwap):\s+(\d+) kB$/gm)
  return [...fields].reduce((sum, [, kilobytes]) => sum + Number(kilobytes) * 1024, 0)
}

async function grewLittle(sender: AppProcess, before: number): Promise<string> {
  await sleep(settleMs)
  const grown = ownBytes(sender.pid) - before
  mostGrown = Math.max(mostGrown, grown)
  record(limits.stoppedReader, [mostGrown / 1e6], 'the most of three ways to call')
  expect(grown < limits.stoppedReader.limit * 1e6, `it has ${megabytes(grown)} more`)
  return `${megabytes(grown)} more`
}

/** The median of the memory of several processes that have nothing to do. */
async function resting(
  stage: Stage,
  name: string,
  environment: Readonly<Record<string, string>> = {},
): Promise<number> {
  const apps = await Promise.all(Array.from({ length: attempts }, () => stage.ready(name, { environment })))
  await sleep(settleMs)
  const resident = apps.map(({ pid }) => ownBytes(pid))
  await Promise.all(apps.map((app) => app.kill()))
  return median(resident)
}

function above(bare: number, resident: number, budget: Budget): string {
  const more = `${megabytes(resident - bare)} above Node's ${megabytes(bare)}`
  record(budget, [(resident - bare) / 1e6], `above ${megabytes(bare)}`)
  expect(resident - bare < budget.limit * 1e6, `it needs ${more}`)
  return more
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`
