/** The shop's report falls due every two seconds, while one rolling deploy follows the other. */
import type { Report as Sales } from '../../../examples/shop/report.ts'
import { type Report, expect, until } from '../harness/index.ts'
import { Deployment } from './deployment.ts'

export async function scheduledReport(report: Report, directory: string, isShort: boolean): Promise<void> {
  const everyMs = 2_000
  const deploys = isShort ? 2 : 20
  await using shop = await Deployment.start(directory, { REPORT_CRON: `*/${everyMs / 1000} * * * * *` })
  await report.check(`the report runs exactly once for each due time, through ${deploys} rolling deploys`, async () => {
    const firstMs = await nextReport(shop)
    for (let count = 0; count < deploys; count++) await shop.roll()
    return checkReports(shop, firstMs, everyMs)
  })
  await report.check('no replica has logged an error', () => shop.expectNoErrors())
}

function runsOf(shop: Deployment): { dueMs: number; pid: number }[] {
  return shop.log.filter((line) => line.includes('the report is written')).map((line) => JSON.parse(line))
}

export function nextReport(shop: Deployment, afterMs = Date.now()): Promise<number> {
  return until('the report runs', () => runsOf(shop).find(({ dueMs }) => dueMs > afterMs)?.dueMs)
}

/** Checks that each time from `firstMs` to the next report has run once, and is stored. */
export async function checkReports(shop: Deployment, firstMs: number, everyMs: number): Promise<string> {
  const lastMs = await nextReport(shop)
  const stored = await shop.valuesOf<Sales>('reports/')
  const logged = runsOf(shop)
  const wrong: string[] = []
  for (let dueMs = firstMs; dueMs <= lastMs; dueMs += everyMs) {
    const time = new Date(dueMs).toISOString()
    const count = logged.filter((run) => run.dueMs === dueMs).length
    if (count !== 1) wrong.push(`the report of ${time} ran ${count} times`)
    else if (!stored.has(time)) wrong.push(`the report of ${time} is not stored`)
  }
  expect(wrong.length === 0, wrong.join('\n'))
  return `${(lastMs - firstMs) / everyMs + 1} times, in ${new Set(logged.map(({ pid }) => pid)).size} processes`
}
