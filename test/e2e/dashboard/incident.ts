/**
 * Tests that the dashboard explains failures in plain sentences, and that its pages open while the cluster has no
 * majority.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { reactions } from '../../../bench/budgets/limits.ts'
import { expect, recordFigure } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { logIn } from './logins.ts'
import { mailer, markup } from './programs.ts'
import type { Fixture } from './fixture.ts'

export async function incident(report: Report, fixture: Fixture): Promise<void> {
  report.section('an incident')
  const site = await fixture.servers('incident')
  const { cluster, client, commands } = site
  const broken = join(commands.directory, 'broken')
  await commands.runner('m1')
  await commands.ok([
    'run',
    commands.folder('mailer', mailer),
    '--kind',
    'worker',
    '--env',
    `BROKEN=${broken}`,
    '--no-wait',
  ])
  await client.store.put('kept', 'through the outage')
  await client.auth.userAdd('ada', { noPassword: true })
  const tab = await fixture.open(site)
  const audit = async (name: string): Promise<void> => (fixture.isShort ? tab.expectQuiet() : tab.audit(name, true))
  const sentence = async (cause: () => unknown, wanted: RegExp): Promise<string> => {
    expect(!wanted.test(await tab.text()), 'the sentence is there before its cause')
    const beganMs = performance.now()
    await cause()
    await tab.shows(wanted)
    return `after ${recordFigure(reactions.shownProblem, performance.now() - beganMs)}`
  }

  await report.check('the overview has the three members, and no problem but those of a busy machine', async () => {
    await commands.ready('mailer')
    // Crashes of an instance that is older than the service's last change do not fail its release.
    await commands.ok('service update mailer --instances each')
    await tab.shows(/(?:n[123]\s+(?:leader|follower)[^]*){3}/)
    const problems = await tab.page.locator('.problems strong').allInnerTexts()
    expect(
      problems.every((one) => /(?:is|are) slow|not answer this page/.test(one)),
      problems.join('\n'),
    )
    await tab.shows(/per second\s+[\d.K]+\s+[\d.K]+\s+0\s+\d+ \w+ ago\s+\d+ \w+ ago\s+now/)
    await audit('overview')
  })

  await report.check('it shows disks and memory, and a full quota is a sentence', async () => {
    await tab.shows(/(?:n[123](?:\s+[\d.,]+ \w+ of [\d.,]+ \w+){3}\s+[\d,]+ ms\s*){3}/)
    const took = await sentence(
      () => client.admin.configure({ quotaKeys: 1 }),
      /The state is at its quota of keys since/,
    )
    await audit('overview with a full quota')
    await client.admin.configure({ quotaKeys: null })
    return took
  })

  await report.check('a crashing service is a sentence', () =>
    sentence(
      () => writeFileSync(broken, ''),
      /mailer is crashing since [\d:]{8} UTC\S* \(\d+ s\)\. 0 of 1 are ready: .*exit code 1/,
    ),
  )

  // The page's own link goes to the leader.
  const first = await cluster.whole(cluster.running)
  const [second = '', last = ''] = cluster.running.filter((name) => name !== first)
  await report.check('so is a killed leader, whose last facts stay with their age', async () => {
    const wanted = new RegExp(
      String.raw`${first} is away since [\d:]{8} UTC\S* \(\d+ s\)\. One more loss stops writes\.`,
    )
    const took = await sentence(() => cluster.server(first).kill(), wanted)
    await tab.shows(new RegExp(String.raw`${first}\s+away last heard \d+ s ago`))
    await audit('overview with problems')
    return took
  })

  await report.check("the sentence leads to the service's log, where markup stays text", async () => {
    await tab.page.getByRole('link', { name: 'Log of mailer' }).click()
    await tab.page.locator('.log').getByText(`no mail server ${markup}`).first().waitFor()
    expect((await tab.page.locator('main img').count()) === 0, 'there is an image')
    await audit('log of a crashing service')
  })

  const pages = {
    overview: new RegExp(
      `The cluster has no majority since[^]*1 of 3 voters is there[^]*${last}\\s+(?:follower|candidate|leader)`,
    ),
    data: /no majority[^]*kept/,
    services: /no majority[^]*mailer\s+(?:down|failed|running)/,
    'services/mailer?tab=releases': /1 wanted/,
    access: /no majority[^]*ada/,
  }
  const openAll = async (): Promise<void> => {
    for (const [page, wanted] of Object.entries(pages)) {
      await tab.go(`#/${page}`)
      await tab.shows(wanted)
    }
    tab.expectQuiet()
  }
  await report.check('all pages open while two of three nodes are stopped', async () => {
    await cluster.server(second).kill()
    await openAll()
  })
  await report.check('also after a reload', async () => {
    await tab.page.reload()
    await openAll()
    await tab.go('#/overview')
    await tab.shows(
      new RegExp(
        String.raw`no majority since [\d:]{8} UTC\S* or earlier\. ${[first, second].sort().join(' and ')} are away`,
      ),
    )
    expect(!(await tab.text()).includes('is away since'), 'a missing member is a problem of its own')
    await audit('overview without a majority')
  })
  if (fixture.isShort) return

  await report.check(
    'without any node the page says so, also after a reload, and comes back with the nodes',
    async () => {
      await tab.go('#/overview')
      await cluster.server(last).kill()
      await tab.shows(/No member answers this page[^]*(?:n[123]\s+unknown[^]*){3}Disk and memory/)
      await tab.page.reload()
      await tab.shows('The cluster does not answer')
      await audit('no cluster')
      await cluster.startWhole([first, second, last])
      await tab.shows(/(?:n[123]\s+(?:leader|follower)[^]*){3}/)
      expect(!/is away|no majority/.test(await tab.text()), 'a member is still said to be away')
    },
  )

  await report.check(
    'with permissions in force, a browser that an invite has let in is reloaded without a majority',
    async () => {
      await client.auth.userAdd('root', { noPassword: true })
      await client.auth.userGrantRole('root', 'root')
      const { invite } = await client.trust.invite({ user: 'ada', role: 'root' })
      await client.auth.enable()
      await logIn(tab, 'Invite', invite)
      await tab.shows(/ada\s+Log out/)
      await Promise.all([first, second].map((name) => cluster.server(name).kill()))
      await tab.page.reload()
      await tab.shows(/ada\s+Log out[^]*The cluster has no majority/)
      await tab.go('#/data')
      await tab.shows('kept')
    },
  )
}
