/** Tests how the dashboard finds queues and jobs, names their holders, and limits its bulk actions. */
import { hostname } from 'node:os'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, fillIn, link } from './actions.ts'
import { appOn, createFailedJobs } from './app-data.ts'
import type { Fixture } from './fixture.ts'
import type { Site } from './sites.ts'
import type { Tab } from './tab.ts'

export async function jobs(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('jobs and their holders')
  const site = await fixture.dev()
  const tab = await fixture.open(site)
  await checkBulkActions(report, site, tab)
  await checkSearch(report, site, tab)
  await checkHolders(report, site, tab)
  await checkQueues(report, site, tab)
}

async function checkBulkActions(report: Report, { client }: Site, tab: Tab): Promise<void> {
  await using app = appOn(client)
  for (const verb of ['Discard', 'Retry']) {
    await report.check(`"${verb} all" leaves the jobs that have failed since its dialog opened`, async () => {
      const name = `bulk-${verb.toLowerCase()}`
      const queue = app.queue(name)
      await createFailedJobs(app, name, ['a', 'b', 'c'], 'counted')
      await tab.go(`#/queues?queue=${name}&state=failed`)
      await tab.shows(new RegExp(`${name}[^]*Failed \\(3\\)`))
      const dialog = await fillIn(tab, `${verb} all`)
      await queue.discard('a')
      await queue.retry('b')
      await createFailedJobs(app, name, ['d', 'e'], 'later')
      await tab.shows('Failed (4)')
      const said = await dialog.innerText()
      await dialog.locator('[type=submit]').click()
      await dialog.waitFor({ state: 'hidden' })
      const left = (await queue.jobs('failed')).jobs.map(({ id }) => id).join()
      await queue.remove()
      expect(left === 'b,d,e', `these failed jobs are left: ${left || 'none'}`)
      expect(said.includes('3 jobs'), said)
    })
  }
}

async function checkSearch(report: Report, { client }: Site, tab: Tab): Promise<void> {
  await using app = appOn(client)
  const queue = app.queue('sought')
  const message = `${'The mail server has refused this. '.repeat(100)}That is the end.`
  const sendMail = (): never => {
    throw new Error(message, { cause: new Error('the mailbox is full') })
  }
  const ids = Array.from({ length: 60 }, (_, at) => `mail-${at}`)
  await createFailedJobs(app, 'sought', ids, 'another reason')
  await queue.add(1, { id: 'invoice 7/ä', priority: 4 })
  await using worker = queue.work(sendMail, { attempts: 1 })
  const find = async (id: string): Promise<void> => {
    await tab.page.getByRole('searchbox', { name: 'Id of a job' }).fill(id)
    await tab.page.keyboard.press('Enter')
  }
  await tab.go('#/queues?queue=sought')
  await tab.shows('Failed (61)')
  await worker.close()

  await report.check('a job is found by its id, whatever its state and page', async () => {
    await find('mail-59')
    await tab.shows(/State\s+failed[^]*Priority\s+none[^]*another reason/)
    await find('mail-60')
    await tab.shows('There is no such job')
  })
  await report.check('a failed job has its priority, the end of a long error, its cause and its stack', async () => {
    await tab.go(`#/queues?queue=sought&state=failed&job=${encodeURIComponent('invoice 7/ä')}`)
    await tab.shows(/Priority\s+4[^]*That is the end\.\s+at .*sendMail[^]*the mailbox is full/, 20_000)
    await tab.audit('job with a stack', true)
  })
  await queue.remove()
}

async function checkHolders(report: Report, { client }: Site, tab: Tab): Promise<void> {
  const here = `${hostname()}:${process.pid}`
  await report.check('a lock, an election and a scheduled job name the host and process of their holder', async () => {
    await using _lock = await client.sync.lock('unnamed')
    await using _leader = await client.sync.leader('unnamed-leader', { value: '10.0.0.7' })
    await using job = client.sync.once({ name: 'unnamed-job', everyMs: 3_600_000 }, () => undefined)
    await tab.go('#/data/locks')
    await tab.shows(new RegExp(`unnamed\\s+lock\\s+${here}`), 20_000)
    await tab.shows(`${here}: 10.0.0.7`)
    await tab.go('#/data/jobs')
    await tab.shows(new RegExp(`Runner[^]*unnamed-job[^]*${here}`))
    await job.stop()
    await client.sync.removeJob('unnamed-job')
  })

  await report.check('a running job names the host and process of its worker', async () => {
    await using app = appOn(client)
    const queue = app.queue('busy')
    await queue.add(1, { id: 'slow' })
    queue.work((_, { signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)), { drainMs: 0 })
    await tab.go('#/queues?queue=busy&state=running&job=slow')
    await tab.shows(new RegExp(`slow\\s[^]*${here}[^]*Worker\\s+${here}`), 20_000)
    await tab.audit('running job', true)
  })
  await client.queue('busy').remove()
}

async function checkQueues(report: Report, { client }: Site, tab: Tab): Promise<void> {
  await using app = appOn(client)
  await report.check('a misspelt queue says that there is none, and offers no action', async () => {
    await tab.go('#/queues?queue=idel')
    await tab.shows('There is no such queue', 20_000)
    expect((await button(tab.page, 'Pause').count()) === 0, 'it can be paused, which would create it')
    await tab.audit('no such queue')
  })

  await report.check('a queue that has only workers is listed, and opens', async () => {
    const queue = app.queue('idle')
    await queue.work(() => undefined).ready()
    await tab.go('#/queues')
    await tab.shows(/^idle\s+0\s+0\s+0\s+0/m, 20_000)
    await link(tab, 'idle').click()
    await tab.shows('There are no waiting jobs')
    await queue.remove()
  })
}
