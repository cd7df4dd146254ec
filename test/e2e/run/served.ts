/** Tests `server --services` on an encrypted node, with a user who connects through a saved CLI environment. */
import { existsSync } from 'node:fs'
import { expect, freePorts, isBft, until, type Cluster, type Report } from '../harness/index.ts'
import { startedIn, takenPort, whoAmI } from './sidecars.ts'
import { withFixture, signal, type RunnerFixture } from './fixture.ts'

export async function served(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  // A BFT member refuses that flag.
  if (isBft()) return
  report.section('server --services')
  await withFixture(cluster, directory, 'served', (fixture) => encrypted(report, fixture, isShort))
  if (!isShort) await withFixture(cluster, directory, 'served-plain', (fixture) => plain(report, fixture))
}

async function lineOf(fixture: RunnerFixture, gatewayPort: number): Promise<string> {
  delete fixture.environment['NITROSTATE_ENDPOINTS']
  const [port] = await freePorts(1)
  const ports = `--listen 127.0.0.1:${port} --services-listen 127.0.0.1:${gatewayPort} --dashboard-listen 127.0.0.1:0`
  return `server --data-dir n1 --exit-with-parent --services ${ports}`
}

async function encrypted(report: Report, fixture: RunnerFixture, isShort: boolean): Promise<void> {
  const taken = await takenPort()
  const line = `${await lineOf(fixture, taken.port)} --tls on`
  let server = fixture.start('server', line)
  const status = async (path: string): Promise<number> => (await fetch(`http://127.0.0.1:${taken.port}${path}`)).status
  const children = (): readonly number[] => [...startedIn(server.err, 'runner'), ...startedIn(server.err, 'gateway')]
  const haveEnded = (): boolean => children().every((pid) => !existsSync(`/proc/${pid}`))
  await server.wrote(/the runner is ready/)

  await report.check('login writes into the environment in use, which then holds for all commands', async () => {
    const invite = await fixture.ok('invite --user root --data-dir n1 -o value')
    for (const one of ['env add prod', 'env use prod', `login ${invite}`]) await fixture.ok(one)
    const { code, err } = await fixture.run('put greeting hello')
    expect(code === 0 && err === 'prod/default:\n', err)
    expect(!existsSync(`${fixture.directory}/config/nitrostate/identity.json`), 'local has got the identity')
  })

  await report.check(
    'while the port of the gateway is in use, a service runs and answers; then the gateway takes it',
    async () => {
      await server.wrote(/"level":"warn".*"process":"gateway"/)
      await fixture.ok(['run', fixture.folder('who', whoAmI)])
      expect((await fixture.ok('-o value call who call')) === 'root', 'the caller is not root')
      taken.release()
      await until('the gateway is ready', async () => (await status('/readyz')) === 200)
      expect(children().length === 2, 'a child was started again')
    },
  )

  if (!isShort) {
    await report.check(
      'after kill -9 of the server its children end, and the next start adopts the service',
      async () => {
        const before = fixture.processes('who').map(({ pid }) => pid)
        await server.kill()
        await until('the children end', haveEnded)
        server = fixture.start('server', line)
        await server.wrote(/the runner is ready/)
        await until('the service answers', async () => (await fixture.run('call who call')).code === 0, {
          timeoutMs: 60_000,
        })
        const after = fixture.processes('who').map(({ pid }) => pid)
        expect(before.length === 1 && before.join() === after.join(), `${before.join()} became ${after.join()}`)
      },
    )
    await rights(report, fixture)
  }

  await report.check('children that end are started again, and stop with the server', async () => {
    await server.wrote(/"process":"gateway".*"msg":"listening"/)
    for (const pid of children()) signal(pid, 'SIGKILL')
    await until('both are started again', () => children().length === 4)
    await until('the gateway is ready', async () => (await status('/readyz')) === 200)
    const { code } = await server.stop()
    expect(code === 0 && haveEnded() && !server.err.includes('is killed'), server.tail())
  })
}

async function rights(report: Report, fixture: RunnerFixture): Promise<void> {
  await report.check('a user with a password calls as itself, and only what it may', async () => {
    const { identity = '' } = JSON.parse(await fixture.ok('env list -o json'))[1] as { identity?: string }
    const add = fixture.start('commands', 'user add ada')
    add.input('lovelace\n')
    await add.ended
    for (const one of [
      'role add caller',
      'role grant-permission caller read default/who/call --service',
      'user grant-role ada caller',
    ])
      await fixture.ok(one)
    const ada = {
      environment: { NITROSTATE_USER: 'ada', NITROSTATE_PASSWORD: 'lovelace', NITROSTATE_IDENTITY: identity },
    }
    expect((await fixture.ok('-o value call who call', ada)) === 'ada', 'the caller is not ada')
    const { code, err } = await fixture.run('call who setting --path a', ada)
    expect(code === 1 && err.includes('ada may not call default/who/setting'), err)
  })
  await report.check('outside local, a service is removed only with --yes', async () => {
    expect((await fixture.run('service remove who')).code === 2, 'it has not asked')
    await fixture.ok('service remove who --yes')
  })
}

async function plain(report: Report, fixture: RunnerFixture): Promise<void> {
  const server = fixture.start('server', await lineOf(fixture, 0))
  await server.wrote(/the runner is ready/)
  await report.check('when permissions come into force, runner and gateway get identities by themselves', async () => {
    for (const one of ['user add root --no-password', 'user grant-role root root', 'auth enable'])
      await fixture.ok(`${one} --data-dir n1`)
    await fixture.ok(`login ${await fixture.ok('invite --user root --data-dir n1 -o value')}`)
    await until(
      'both are started again',
      () => ['runner', 'gateway'].every((name) => startedIn(server.err, name).length > 1),
      { timeoutMs: 60_000, why: () => server.tail() },
    )
    await fixture.ok(['run', fixture.folder('who', whoAmI)])
    expect((await fixture.ok('-o value call who call')) === 'root', 'the caller is not root')
  })
}
