/** Tests the dashboard of a BFT cluster, and `status`, while a member lies in votes and reports. */
import { join } from 'node:path'
import { Cluster, ServerProcess, expect, liar, nitrostate, until } from '../harness/index.ts'
import type { Patch, Report } from '../harness/index.ts'
import { button, submitDialog } from './actions.ts'
import { appDataPlaces, createAppData } from './app-data.ts'
import type { Fixture } from './fixture.ts'

const honest = ['n1', 'n2', 'n3']

const falseStatus: Patch = {
  file: 'src/node/calls/admin.ts',
  find: 'statusValue(admin.status())',
  replace: `statusValue({ ...admin.status(), name: 'n2', commitIndex: 2 ** 30, term: 2 ** 30,
    evidence: [{ member: 'n3', view: 1, votes: ['finalize', 'nullify'] }] })`,
}

export async function bft(report: Report, fixture: Fixture): Promise<void> {
  report.section('BFT with a member that lies')
  const directory = join(fixture.directory, 'bft')
  const cluster = await Cluster.make({ directory, founders: honest, hasLiar: true, lies: [falseStatus] })
  let gateway: ServerProcess | undefined
  try {
    await cluster.startWhole(honest)
    const ports = ['--listen', '127.0.0.1:0', '--dashboard-listen', '127.0.0.1:0']
    gateway = new ServerProcess({
      words: ['gateway', 'http'],
      args: [...ports, '--endpoints', cluster.endpoints(['n1']).join()],
      logPath: join(directory, 'gateway.log'),
    })
    const { dashboard: address } = JSON.parse(await gateway.wrote(/^.*"msg":"listening".*$/m))
    const tab = await fixture.open({ url: `http://${address}` })

    await report.check('the overview shows views, quorum and evidence, and blames no honest member', async () => {
      await tab.shows('liar is proven to be Byzantine')
      await tab.shows('liar reports evidence that too few members confirm')
      await tab.shows(/A quorum is 3 of 4[^]*n3\s+[\d,]+\s+yes, 4 of 4\s+none/)
      const text = await tab.text()
      expect(!/leader|n\d (?:is|are) (?:proven|behind)/.test(text), text)
      await tab.audit('overview of BFT')
    })

    await report.check('so do status and member list', async () => {
      const endpoints = ['--endpoints', cluster.endpoints(cluster.founders).join()]
      for (const line of ['status --cluster', 'member list']) {
        const { code, out, err } = await nitrostate([...line.split(' '), ...endpoints])
        expect(code === 0 && /QUORUM.* VIEW/.test(out) && out.match(/ voter +yes /g)?.length === 4, out + err)
        expect(/^BFT, view \d{1,6}: [^]*^liar lies: /m.test(err) && !/n\d/.test(err), err)
      }
    })

    await report.check('streams and records are shown, and dead letters are retried', async () => {
      await createAppData(await cluster.only('n1'), 'bft')
      for (const [hash, wanted] of Object.entries(appDataPlaces('bft'))) {
        await tab.go(hash)
        await tab.shows(wanted)
      }
      await submitDialog(tab, button(tab.page.getByRole('table', { name: 'Groups' }), 'Retry'))
      await tab.shows(/billing\s+none\s+2\s+event 3\s+0/)
    })

    await report.check('no invite for a machine is offered, and the dialog says why', async () => {
      await tab.go('#/access/invites')
      await tab.page.getByRole('button', { name: 'New invite' }).click()
      await tab.shows('A BFT cluster has no invites for machines, because')
      expect((await tab.page.getByRole('option', { name: 'A machine' }).count()) === 0, 'it is offered')
      await tab.page.keyboard.press('Escape')
    })

    await report.check('the successor of a replaced member does not inherit its evidence', async () => {
      await cluster.server(liar).kill()
      cluster.wipe(liar)
      cluster.start(liar, { join: honest, main: cluster.main })
      await cluster.changeMembers('replace', [liar])
      await tab.go('#/')
      await tab.shows(/liar\s+[\d,]+\s+yes, 4 of 4\s+none/)
      await until('the evidence is kept', async () => (await cluster.status('n1'))?.evidence?.[0]?.removed)
    })

    await report.check('with two members down, the overview says that there is no quorum', async () => {
      await Promise.all(honest.slice(1).map((name) => cluster.server(name).kill()))
      await tab.shows(/The cluster has no quorum[^]*writes need 3/)
    })
  } finally {
    await gateway?.kill()
    await cluster.close()
  }
}
