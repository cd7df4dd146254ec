/** Tests the HTTP gateway of an encrypted cluster: how it authenticates, and on whose behalf it calls services. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '../../../src/client/environment/index.ts'
import { allowCalls, createApp, isNitroError } from '../../../src/platform/service/index.ts'
import { TestAuthority, pkcs8 } from '../../identity/test-authority.ts'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { SecureCluster } from '../trust/secure-cluster.ts'
import { peakMemory } from './daemon.ts'
import { expectResponse, gatewayOn, keepCalling } from './gateways.ts'
import { runProgram } from './programs.ts'
import { withFixture } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const code = `import { createApp } from 'nitrostate/service'
await createApp().handle({ call: (_input, { user }) => user, other: (_input, { user }) => user }).run()`

/** Starts its own cluster, because the shared one has no authentication. */
export async function closedGateway(
  report: Report,
  _cluster: Cluster,
  directory: string,
  isShort: boolean,
): Promise<void> {
  report.section('the gateway of an encrypted cluster')
  const closed = await SecureCluster.start({ directory: join(directory, 'closed-gateway') })
  try {
    await withFixture(closed.cluster, closed.directory, 'stage', (fixture) => check(report, fixture, closed, isShort))
  } finally {
    await closed.cluster.close()
  }
}

/** Creates users with logins, and a certificate for `localhost`. Resolves with the `curl` arguments for each user. */
async function prepare({
  client: { auth, trust },
  cluster,
  directory,
}: RunnerFixture): Promise<Record<'ada' | 'eve' | 'nobody', string>> {
  const authority = await TestAuthority.found()
  const { certificate, key } = await authority.issue({ hosts: ['localhost'] })
  writeFileSync(join(directory, 'both.pem'), certificate + pkcs8(key))
  writeFileSync(join(directory, 'ca.pem'), authority.certificate)
  for (const user of ['ada', 'eve']) await auth.userAdd(user, { password: 'lovelace' })
  await auth.userAdd('public', { noPassword: true })
  await auth.roleAdd('staff')
  await auth.userGrantRole('ada', 'staff')
  await allowCalls(auth, 'staff', 'default')
  const nobody = `--cacert ${join(directory, 'ca.pem')} -X POST`
  const { trust: id } = await trust.status()
  const login = async (user: string): Promise<string> => {
    await using own = await connect({ endpoints: cluster.endpoints(), trust: id, user, password: 'lovelace' })
    return `${nobody} -H 'Authorization: Bearer ${own.token}'`
  }
  return { ada: await login('ada'), eve: await login('eve'), nobody }
}

async function check(report: Report, fixture: RunnerFixture, closed: SecureCluster, isShort: boolean): Promise<void> {
  const { auth, trust } = fixture.client
  const inviteFor = async (service: string): Promise<string> => (await trust.invite({ service })).invite
  const { ada, eve, nobody } = await prepare(fixture)
  const identity = join(fixture.directory, 'gateway.json')
  const own = ['--identity', identity, '--invite', await inviteFor('nitro/gateway'), '--cert-file', 'both.pem']
  const runnerInvite = await inviteFor('nitro/runner')
  const [gateway, chief] = await Promise.all([
    gatewayOn(fixture, own),
    closed.laptop('chief', 'root'),
    fixture.runner('m1', ['--invite', runnerInvite]),
  ])
  const url = `https://localhost:${gateway.address.split(':')[1]}`
  fixture.environment['NITROSTATE_IDENTITY'] = chief.identityFile
  await Promise.all([runProgram(fixture, 'who', 'app', { code }), runProgram(fixture, 'site', 'port')])

  await report.check(
    'a user with the right is answered, one without gets 403, nobody 401; so for websites',
    async () => {
      await expectResponse(`${ada} ${url}/who`, '200 "ada"')
      await expectResponse(`${ada} ${url}/site/`, /^200 .*"PORT"/)
      for (const path of ['who', 'site/']) {
        await expectResponse(`${eve} ${url}/${path}`, /^403 .*eve may not call/)
        await expectResponse(`${nobody} ${url}/${path}`, /^401 /)
      }
    },
  )
  await report.check(
    "the gateway can't call as root: not by a header, not by its own word, not by a role of public",
    async () => {
      await expectResponse(`${nobody} -H 'Nitrostate-User: root' ${url}/who`, /^401 /)
      await using cluster = await connect({ identity })
      await using app = createApp({ cluster, namespace: 'default' })
      const call = { service: 'who', endpoint: 'call', contentType: 'application/json', body: Buffer.from('{}') }
      await app.forward({ ...call, onBehalfOf: 'ada' })
      for (const onBehalfOf of ['root', 'chief']) {
        const outcome = await app.forward({ ...call, onBehalfOf }).catch((error: unknown) => error)
        expect(isNitroError(outcome, 'PermissionDenied'), `it has called as ${onBehalfOf}`)
      }
      await auth.userGrantRole('public', 'root')
      await until('it is refused', () => expectResponse(`${nobody} ${url}/who`, /^403 .*cannot call for public/))
      await auth.userRevokeRole('public', 'root')
    },
  )
  await report.check('with the identity of a person it does not start', async () => {
    const { code, err } = await fixture.run('gateway http --listen 127.0.0.1:0')
    expect(code === 2 && err.includes('invite --service nitro/gateway'), `exit code ${code}: ${err}`)
  })
  await report.check('with a role, public is answered', async () => {
    await auth.userGrantRole('public', 'staff')
    await until('it is answered', () => expectResponse(`${nobody} ${url}/who`, '200 "public"'))
  })
  if (isShort) return
  await report.check('with two of three nodes stopped, calls and first calls of users go on', async () => {
    const stopCalling = keepCalling(`http://${gateway.address}/who`, 'POST', 500)
    const stopped = ['n2', 'n3']
    await Promise.all(stopped.map((name) => closed.cluster.server(name).kill()))
    const first = sleep(8_000).then(() => expectResponse(`${ada} ${url}/who/other`, '200 "ada"'))
    await first.catch(() => undefined)
    const calls = await stopCalling().finally(() =>
      stopped.forEach((name) => closed.cluster.start(name, { entry: [] })),
    )
    await closed.cluster.whole(closed.cluster.running)
    await first
    return `${calls} calls`
  })
  report.note(`the gateway has taken ${peakMemory(gateway.daemon)}`)
}
