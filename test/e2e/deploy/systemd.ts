/**
 * Tests the systemd units: analyses them with systemd's tools, runs their commands, and checks the notifications that
 * they send to a stand-in for systemd's socket.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { atExit, expect, freePorts } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Image } from './image.ts'
import { deployFile, runToExit, output, overTls } from './processes.ts'
import { Units, kinds, setting, unitPath } from './units.ts'
import type { Unit } from './units.ts'

const exposureMax = 2.5
const working = /^READY=1\nSTATUS=.*listening on 127\.0\.0\.1:\d+$/

export async function systemd(report: Report, image: Image): Promise<void> {
  report.section('systemd: the units, and their commands as processes')
  await analyzeUnits(report, image)
  const units = new Units(image, 'systemd')
  try {
    await run(report, image, units)
    await report.check('none of them has made a system call that its unit forbids', () => {
      expect(units.forbiddenCalls().length === 0, units.forbiddenCalls().join(', '))
    })
  } finally {
    await units.close()
  }
}

async function analyzeUnits(report: Report, image: Image): Promise<void> {
  await report.check('systemd-analyze verify finds nothing, and the file of users makes theirs', async () => {
    const machine = image.volume('machine')
    // systemd's tools look for the executable at a path that this machine lacks, so they get edited copies.
    const copies = kinds.map((kind) => {
      const copy = join(machine, basename(unitPath(kind)))
      const text = readFileSync(unitPath(kind), 'utf8')
      writeFileSync(copy, text.replace('ExecStart=', `ExecStart=${image.root}/usr/local/bin/`))
      return copy
    })
    const { code, out, err } = await runToExit({
      words: ['systemd-analyze', 'verify', '--recursive-errors=no', ...copies],
    })
    expect(code === 0 && !/nitrostate/.test(out + err), `exit code ${code}: ${out}${err}`)
    mkdirSync(join(machine, 'etc'))
    const users = ['systemd-sysusers', '--dry-run', `--root=${machine}`, deployFile('systemd/nitrostate.sysusers')]
    const { err: made } = await runToExit({ words: users })
    for (const kind of kinds) expect(made.includes(`Creating user '${setting(kind, 'User')}'`), made)
  })
  await report.check(`systemd-analyze security gives each an exposure of ${exposureMax} at most`, async () => {
    const levels = kinds.map(async (kind) => {
      const flags = ['--offline=yes', `--threshold=${exposureMax * 10}`, '--no-pager']
      const said = await output({ words: ['systemd-analyze', 'security', ...flags, unitPath(kind)] })
      return `${kind} ${/level for .*: ([\d.]+)/.exec(said)?.[1]}`
    })
    return (await Promise.all(levels)).join(', ')
  })
  await report.check('they listen to systemd-notify, and a stop of the runner takes nothing from its services', () => {
    for (const kind of kinds) {
      expect(setting(kind, 'Type') === 'notify' && setting(kind, 'NotifyAccess') === 'all', kind)
    }
    const removing = ['PrivateTmp', 'RemoveIPC', 'DynamicUser', 'RuntimeDirectory'].filter((name) =>
      setting('runner', name),
    )
    expect(setting('runner', 'KillMode') === 'process' && removing.length === 0, removing.join(', '))
  })
}

async function run(report: Report, image: Image, units: Units): Promise<void> {
  const [p1 = 0, p2, p3, calls = 0, nobody] = await freePorts(5)
  const peers = `n1=127.0.0.1:${p1},n2=127.0.0.1:${p2},n3=127.0.0.1:${p3}`
  const secret = units.file('founding-secret', randomBytes(32).toString('hex'))
  const founder = (name: string): Promise<Unit> =>
    units.start('node', name, `--name ${name} --peers ${peers} --founding-secret ${secret} --tls on`)
  const n1 = await founder('n1')
  const asOwner = `--data-dir ${n1.directory}`
  const gatewayOptions = `--listen 127.0.0.1:${calls} --dashboard-listen off`
  const lonely = await units.start('runner', 'm0', `--endpoints 127.0.0.1:${nobody}`)

  await report.check('children of server --services do not know the socket', () => checkSidecars(units))
  await report.check('a founder that is alone counts as started, and says whom it waits for', async () => {
    const message = await n1.told(/^READY=1\nSTATUS=not ready: .*n2.*n3/)
    return message.split('\n')[1]
  })
  await report.check('so does a runner whose cluster is away', async () => {
    await lonely.told(/^READY=1\nSTATUS=waiting for the cluster$/)
    await stopGracefully(lonely)
  })
  const nodes = [n1, await founder('n2'), await founder('n3')]
  const isFormed = await report.check(
    'three nodes form an encrypted cluster, and each says that it works',
    async () => {
      for (const node of nodes) await node.told(working)
      expect((await overTls(p1, '/readyz'))[0] === 200, 'n1 is not ready')
    },
  )
  if (!isFormed) return
  const invited = async (kind: 'gateway' | 'runner', options: string): Promise<Unit> => {
    const [name = '', value] = (await image.ok(`invite --service nitro/${kind} ${asOwner}`)).split('=')
    return units.start(kind, 'm1', options, { [name]: value })
  }
  const [gateway, runner] = await Promise.all([invited('gateway', gatewayOptions), invited('runner', '--name m1')])
  await report.check('gateway and runner get in by their invites, and say that they work', async () => {
    await Promise.all([gateway.told(working), runner.told(working)])
    expect((await fetch(`http://127.0.0.1:${calls}/livez`)).ok, 'the gateway does not answer')
  })
  await report.check('a service does not know the socket, and outlives a restart of its runner', async () => {
    const folder = units.worker(
      'idle',
      "(await import('node:http')).createServer().listen(process.env.PORT, process.env.HOST)",
    )
    await image.ok(`run ${folder} --name idle --kind port ${asOwner}`)
    const pid = Number([...runner.process.log.matchAll(/"instancePid":(\d+)/g)].at(-1)?.[1])
    const end = atExit(() => existsSync(`/proc/${pid}`) && process.kill(pid, 'SIGKILL'))
    expectNoSocket(pid)
    await stopGracefully(runner)
    const next = await units.start('runner', 'm1', '--name m1')
    await next.process.until('it adopts', () => next.process.log.includes(`"instancePid":${pid}`))
    await next.told(working)
    await stopGracefully(next)
    end()
  })
  await report.check('at SIGTERM each says that it stops, and ends with 0', async () => {
    for (const unit of [gateway, ...nodes]) await stopGracefully(unit)
  })
}

async function stopGracefully(unit: Unit): Promise<void> {
  expect((await unit.process.stop()).code === 0, unit.process.log)
  expect(unit.messages().at(-1) === 'STOPPING=1\nSTATUS=stopping', `it has told ${JSON.stringify(unit.messages())}`)
}

function expectNoSocket(pid: number): void {
  const variables = readFileSync(`/proc/${pid}/environ`, 'utf8')
  expect(variables.includes('PATH=') && !variables.includes('NOTIFY_SOCKET'), `process ${pid} has ${variables}`)
}

async function checkSidecars(units: Units): Promise<void> {
  const [port, calls] = await freePorts(2)
  const options = `--listen 127.0.0.1:${port} --services --services-listen 127.0.0.1:${calls} --dashboard-listen off`
  const unit = await units.start('node', 'alone', options)
  const { process: server } = unit
  await server.until('both children work', () =>
    [/the runner is ready/, /"gateway".*"listening"/].every((line) => line.test(server.log)),
  )
  const pids = [...server.log.matchAll(/"pid":(\d+).*"started"/g)].map(([, pid]) => Number(pid))
  expect(pids.length === 2, server.log)
  for (const pid of pids) expectNoSocket(pid)
  await stopGracefully(unit)
  const about = unit.messages().filter((one) => /STOPPING|listening/.test(one))
  expect(about.length === 2 && about[0]?.endsWith(`:${port}`) === true, JSON.stringify(about))
}
