/**
 * Follows the manual to set up an encrypted cluster on three machines and to invite users and a service, for the `day`
 * scenario.
 */
import { execFileSync } from 'node:child_process'
import type { Day } from './day.ts'
import type { Line } from './manual.ts'
import { runProgram } from './quickstart.ts'
import { printedLine, reworded, withFlags, type Command, type Terminal } from './terminal.ts'

/** A machine with a server. */
export interface Server {
  readonly terminal: Terminal
  /** The command line that starts the server. */
  readonly line: Line
  command: Command
}

export interface Deployment {
  /** Keyed by member name. */
  readonly servers: Map<string, Server>
  /** The terminal of the first member's owner. */
  readonly owner: Terminal
  readonly ada: Terminal
  readonly admin: Terminal
  /** Has the invite of a service. */
  readonly billing: Terminal
  /** How many services were run. */
  services: number
  /** Checks of the data stored so far. Each must pass after every failure and recovery. */
  readonly kept: (() => Promise<unknown>)[]
  /** Like `kept`, for checks that need all hosts to be running. */
  readonly whenWhole: (() => Promise<unknown>)[]
}

const trust = 'docs/operating/trust.md'

export async function setUpDeployment(day: Day): Promise<Deployment> {
  const owner = day.machine('n1')
  const servers = await day.step('three encrypted servers', () => machines(day, owner))
  const [ada, admin, billing] = [day.laptop('ada'), day.laptop('admin'), day.laptop('billing')]
  const all: Deployment = { servers, owner, ada, admin, billing, services: 0, kept: [], whenWhole: [] }
  await day.step('two laptops and etcdctl are let in', () => people(day, all))
  await day.step('a service is let in', () => service(day, all))
  return all
}

async function machines(day: Day, owner: Terminal): Promise<Map<string, Server>> {
  const section = day.read('docs/operating/running.md#Three machines')
  const services = section.line('--services').text
  const forPages = day.read('docs/coding/web-pages.md#Let a page in').line('--cert-file').text.split('... ')[1]
  makeCertificate(owner.folder)
  const first = withFlags(section.line(' server '), `${services} ${forPages}`)
  const servers = new Map([['n1', await startServer(day, 'n1', '10.0.0.1', first)]])
  await waitUntilReady(servers.values())
  const line = printedLine(await owner.type(section.line(' invite ')), ' server ')
  servers.set('n2', await startServer(day, 'n2', '10.0.0.2', withFlags(line, services)))
  servers.set('n3', await startServer(day, 'n3', '10.0.0.3', line))
  await waitUntilReady(servers.values())
  return servers
}

/** Makes a self-signed certificate, in place of one from a public certificate authority. */
function makeCertificate(cwd: string): void {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout tls.key'
  const name = '-subj /CN=localhost -addext subjectAltName=DNS:localhost'
  execFileSync('openssl', `req -x509 ${key} ${name} -days 2 -out tls.crt`.split(' '), { cwd, stdio: 'pipe' })
}

export async function startServer(day: Day, name: string, host: string, line: Line, home = name): Promise<Server> {
  const terminal = day.machine(home, await day.places.machine(name, host, line.text.includes('--services')))
  return { terminal, line, command: terminal.start(line) }
}

/** Waits until each server logs that it is ready. */
export async function waitUntilReady(servers: Iterable<Pick<Server, 'command'>>): Promise<void> {
  for (const { command } of servers) await command.prints(/"msg":"ready"/)
}

/** Waits until `member list` shows three connected voters; resolves with the name of their leader. */
export async function waitForVoters(day: Day, admin: Terminal): Promise<string> {
  const { text, from, shown = '' } = day.read('docs/operating/membership.md#See who is there').line('member list')
  const leader = /^(\w+) .* voter +yes /m
  const printed = await admin.repeat(
    { text, from, shown: shown.split('\n')[0] ?? '' },
    (list) => list.match(/ voter +\w+ +yes /g)?.length === 3 && leader.test(list),
  )
  return leader.exec(printed)?.[1] ?? ''
}

async function people(day: Day, { owner, ada, admin, kept }: Deployment): Promise<void> {
  const section = day.read(`${trust}#People`)
  const logIn = async (laptop: Terminal, words: string): Promise<void> => {
    await laptop.type(printedLine(await owner.type(section.line(words)), ' login '))
    delete laptop.environment['NITROSTATE_ENDPOINTS']
  }
  const put = section.line(' put ')
  await owner.type(section.line('role add'))
  await owner.type(section.line('role grant-permission'))
  await Promise.all([logIn(ada, '--user ada'), logIn(admin, '--role root')])
  await waitForVoters(day, admin)
  await ada.type(put)

  const stranger = day.machine('stranger', { NITROSTATE_ENDPOINTS: day.places.here('10.0.0.1:7401') })
  await day.verify(
    () => ada.refused(reworded(put, 'app/', 'other/'), /PermissionDenied/),
    () => stranger.refused(put, /EncryptionRequired/),
  )

  const etcd = day.read('docs/coding/etcd-clients.md#Certificates')
  await ada.type(etcd.line('login --etcd'))
  await ada.type({ ...reworded(etcd.line('etcdctl get'), 'app/x', 'app/mode'), shown: 'app/mode\nblue' })
  const get = reworded(put, 'put app/mode blue', 'get app/mode')
  kept.push(() => ada.type({ ...get, shown: 'blue' }))
}

async function service(day: Day, { owner, billing, kept }: Deployment): Promise<void> {
  const printed = await owner.type(day.read(`${trust}#Services`).line('--service'))
  await billing.type(printedLine(printed, 'NITROSTATE_INVITE='))
  delete billing.environment['NITROSTATE_ENDPOINTS']
  const program = day.read('docs/coding/embedding.md#Identities').program('connect()')
  const start = (): Promise<string> => runProgram(billing, program, nodeLine(day))
  await start()
  kept.push(start)
}

/** The command line with which the quickstart runs a program. */
export const nodeLine = (day: Day): Line => day.read('docs/coding/quickstart.md#A client').line('node hello.js')
