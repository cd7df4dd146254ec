/** Tests that a developer can run a service with an identity and a secret, on a cluster with TLS and authentication. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { SecureCluster } from '../trust/secure-cluster.ts'
import { refused } from './releases.ts'
import { RunnerFixture } from './fixture.ts'

const secret = 'postgres://ada:the-password-of-the-shop@db'
const code = {
  'package.json': '{ "type": "module" }',
  'service.js': `import { createApp } from 'nitrostate/service'
const app = createApp()
await app.handle({
  async facts(_input, { user }) {
    const { store, identity } = await app.state()
    const writes = (key) => store.put(key, '1').then(() => 'yes', (error) => error.code)
    return [identity.user, user, process.env.DB, await writes('shop/a'), await writes('bank/a')].join(' ')
  },
}).run()`,
}

/** Starts its own cluster, because the shared one has no authentication. */
export async function teams(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section('a team on an encrypted cluster')
  const place = join(directory, 'teams')
  mkdirSync(place, { recursive: true })
  const closed = await SecureCluster.start({ directory: place })
  const fixture = new RunnerFixture(closed.cluster, await closed.root(), join(place, 'stage'))
  try {
    await check(report, closed, fixture)
  } finally {
    await fixture.close()
    await closed.cluster.close()
  }
}

async function check(report: Report, closed: SecureCluster, fixture: RunnerFixture): Promise<void> {
  const { owner, asOwner } = closed
  const invite = async (wish: object): Promise<string> => (await fixture.client.trust.invite(wish)).invite
  await owner.ok(`service namespace add shop ${asOwner}`)
  await fixture.runner('m1', ['--invite', await invite({ service: 'nitro/runner' })])
  fixture.environment['NITROSTATE_IDENTITY'] = (await closed.laptop('ada', 'shop/developer')).identityFile
  fixture.folder('billing', code)
  const inShop = (line: string): string => `${line} --namespace shop`
  await report.check('a setting that is missing is named', () =>
    refused(
      fixture,
      inShop('run billing --env DB=config:db.url'),
      /BuildFailed[^]*DB refers to a setting that is missing/,
    ),
  )
  await report.check('a service has its secret and an identity, with rights in its namespace alone', async () => {
    await fixture.ok(inShop(`service config set billing db.url ${secret} --secret`))
    await fixture.ok(inShop('run billing'))
    const facts = await fixture.ok('call -o json --namespace shop billing facts')
    expect(facts === `"shop/billing ada ${secret} yes PermissionDenied"`, `it says ${facts}`)
  })
  await report.check('releases, lists and logs hold the reference, not the secret', async () => {
    const lines = ['services billing --releases', 'services billing -o json', 'logs billing']
    const { entries } = await fixture.client.store.range({ prefix: '\0n' })
    const texts = [
      ...(await Promise.all(lines.map((line) => fixture.ok(inShop(line))))),
      ...entries.map((entry) => entry.text()),
      readFileSync(join(fixture.directory, 'm1.log'), 'utf8'),
    ]
    expect(texts[0]?.includes('DB=config:db.url') === true, `the releases are\n${texts[0]}`)
    expect(!texts.some((text) => text.includes(secret)), 'the secret is there')
  })
  await report.check('a developer sees the hosts, but drains none and runs nothing in another namespace', async () => {
    const [hosts, told] = await Promise.all([
      fixture.ok('service host list'),
      refused(fixture, 'run billing', /PermissionDenied: ada is no developer of the namespace default/),
      refused(fixture, 'service host drain m1', /PermissionDenied: only root/),
    ])
    expect(/^m1 +up +1 /m.test(hosts), `the hosts are\n${hosts}`)
    await fixture.ok(inShop('service remove billing'))
    return told
  })
}
