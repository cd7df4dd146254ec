/**
 * Steps of the `day` scenario that kill a server, replace a member and restore a backup. All stored data must survive
 * each of them.
 */
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'
import { isReady, isWhole, startServer, type Company, type Server } from './company.ts'
import type { Day } from './day.ts'
import { pasted, reworded } from './terminal.ts'

function serverOf({ servers }: Company, name: string): Server {
  const server = servers.get(name)
  expect(server !== undefined, `there is no server ${name}`)
  return server
}

export function killed(day: Day, company: Company): Promise<void> {
  return day.step('the leader is killed, and comes back', async () => {
    const server = serverOf(company, await isWhole(day, company.admin))
    await server.command.stop('SIGKILL')
    await day.verify(...company.kept)
    server.command = server.terminal.start(server.line)
    await isWhole(day, company.admin)
    await day.verify(...company.whenWhole)
  })
}

export function replaced(day: Day, company: Company): Promise<void> {
  return day.step('a lost machine is replaced', async () => {
    const { command, terminal } = serverOf(company, 'n3')
    await command.stop('SIGKILL')
    rmSync(terminal.folder, { recursive: true })
    const replace = day.read('docs/operating/membership.md#Replace a lost member').line('member replace')
    const line = reworded(pasted(await company.admin.type(replace), ' server '), '--data-dir DIR', '--data-dir data')
    company.servers.set('n3', await startServer(day, 'n3', '10.0.0.4', line, 'successor'))
    await isWhole(day, company.admin)
    await day.verify(...company.kept)
  })
}

export function restored(day: Day, company: Company): Promise<void> {
  return day.step('a backup is restored elsewhere', async () => {
    const { servers, ada, admin, billing } = company
    const page = 'docs/operating/backup.md'
    await admin.type(day.read(`${page}#Save`).line('snapshot save'))
    await Promise.all([...servers.values()].map(({ command }) => command.stop('SIGKILL')))
    const end = day.read(`${page}#Restore`).line('service host end')
    const hosts = [...servers.values()].filter(({ terminal }) => existsSync(join(terminal.folder, 'data/services')))
    // The runner of a killed server stops by itself, and holds the directory until then.
    const told = await Promise.all(hosts.map(({ terminal }) => terminal.repeat(end)))
    expect(
      company.services === 0 || told.some((one) => one.includes('Ended ')),
      `no service was ended: ${told.join('')}`,
    )

    const section = day.read(`${page}#Identities`)
    const elsewhere = day.machine('elsewhere')
    cpSync(join(admin.folder, 'backup.snap'), join(elsewhere.folder, 'backup.snap'))
    cpSync(join(serverOf(company, 'n2').terminal.folder, 'data'), join(elsewhere.folder, 'old/n2'), { recursive: true })
    await elsewhere.type(day.read(`${page}#Verify`).line('snapshot verify'))
    await elsewhere.type(section.line('snapshot restore'))
    servers.clear()
    servers.set('n1', await startServer(day, 'n1', '10.0.1.1', section.line(' server '), 'elsewhere'))
    await isReady(servers.values())
    for (const terminal of [ada, admin, billing]) await terminal.type(section.line('export NITROSTATE_ENDPOINTS'))
    await admin.type(section.line('host resume'))
    if (company.services > 0) await admin.type(section.line('host drain'))
    // Until the runner is ready, the listings show the state from the backup.
    await serverOf(company, 'n1').command.prints(/the runner is ready/)
    const { text, from, shown = '' } = day.read('docs/coding/running-services.md#What runs').line('nitrostate services')
    const isRunning = (row: string): boolean =>
      /^(?:bank +running +2 of 2 +1|shop +running +2 of 2 +2) +n1 +-/.test(row)
    const list = { text, from, shown: shown.split('\n')[0] ?? '' }
    if (company.services > 0)
      await admin.repeat(list, (printed) => printed.split('\n').filter(isRunning).length === company.services)
    await day.verify(...company.kept, ...company.whenWhole)
  })
}
