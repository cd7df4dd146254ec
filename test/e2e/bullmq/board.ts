/** Uses bull-board in Chromium as an operator does. The queue has five completed jobs, a failed one, a delayed one and a scheduler. */
import { chromium } from 'playwright-core'
import { browserFlags, onPath } from '../dashboard/fixture.ts'
import { type Report, expect, sleep } from '../harness/index.ts'

interface Board {
  readonly url: string
  /** The id of the parent of a flow. */
  readonly digestId: string
  /** Waits until the application itself sees these counts. */
  readonly reaches: (wanted: object) => Promise<void>
}

export async function checkBoard(report: Report, { url, digestId, reaches }: Board): Promise<void> {
  const executablePath = onPath('chromium')
  if (executablePath === undefined) return report.note('left out: bull-board, as chromium is not in PATH')
  const signals = { handleSIGINT: false, handleSIGTERM: false, handleSIGHUP: false }
  await using browser = await chromium.launch({ executablePath, args: browserFlags, ...signals })
  const page = await browser.newPage({ locale: 'en-US', viewport: { width: 1400, height: 1000 } })
  const problems: string[] = []
  page.on('pageerror', (error) => problems.push(error.message))
  page.on('response', (response) => response.status() >= 400 && problems.push(`${response.status()} ${response.url()}`))
  const shows = (text: string) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).first().click()
  const confirm = () =>
    page
      .locator('[role$=dialog]')
      .getByRole('button', { name: /^(?:Confirm|Clean)/ })
      .click()
  const choose = async (name: string): Promise<void> => {
    await press('Queue actions')
    await page.getByRole('menuitem', { name, exact: true }).click()
    await confirm()
  }
  const open = (path: string) => page.goto(`${url}${path}`)

  await report.check('bull-board shows the counts, the worker and the scheduler', async () => {
    await open('')
    for (const name of ['COMPLETED 5', 'FAILED 1', 'DELAYED 2'])
      await page.getByRole('link', { name }).first().waitFor()
    await page.getByRole('link', { name: 'Schedulers' }).click()
    await shows('0 0 29 2 *')
    await open('/queue/mails')
    await press('Queue info')
    await page.getByRole('dialog').getByText('Connected workers').first().click()
    await page.getByRole('dialog').getByText('postman').waitFor()
  })
  await report.check('it shows a flow with its children', async () => {
    await open(`/queue/mails/${digestId}`)
    await page.getByText('part', { exact: true }).nth(1).waitFor()
  })
  await report.check('it shows the error and the log of a failed job, and retries it', async () => {
    await open('/queue/mails?status=failed')
    await shows('the mailbox of max is full')
    await page.getByRole('tab', { name: 'Logs' }).click()
    await shows('attempt 1 for max')
    await press('Retry')
    await confirm()
    await reaches({ completed: 6, failed: 0 })
  })
  await report.check('it pauses the queue, promotes a job, and resumes', async () => {
    await open('/queue/mails?status=delayed')
    await choose('Pause')
    await reaches({ isPaused: true })
    await shows('reminder')
    await page.getByRole('button', { name: 'Promote', exact: true }).last().click()
    await confirm()
    await reaches({ completed: 6, delayed: 1, waiting: 1 })
    await choose('Resume')
    await reaches({ completed: 7, waiting: 0 })
  })
  await report.check('it cleans the completed jobs', async () => {
    await open('/queue/mails?status=completed')
    // The board cleans only jobs that are five seconds old.
    await sleep(5_000)
    await press('Clean all')
    await confirm()
    await reaches({ completed: 0, delayed: 1 })
  })
  await report.check('no request of the page has failed', () => expect(problems.length === 0, problems.join('\n')))
}
