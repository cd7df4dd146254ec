/** Rotates the authority of an encrypted cluster under load, and checks that the old one is worthless afterwards. */
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isNitroError, systemRandom } from '../../../base/index.ts'
import { connect } from '../../../src/client/environment/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { StoredSettings } from '../../../src/platform/service/settings/settings.ts'
import { onlyKey } from '../../support/namespace-key.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { withFixture } from '../run/fixture.ts'
import { AppProcess, compileApps } from '../service/app-process.ts'
import { EtcdFiles } from '../trust/etcd-files.ts'
import { Machine } from '../trust/machine.ts'
import { SecureCluster, names } from '../trust/secure-cluster.ts'
import { RepeatedRequests } from './rotation-load.ts'
import { rotatePlatform } from './rotation-platform.ts'

const code = 'correct horse'

/** What is closed at the end, last first. */
type Opened = { close(): unknown }[]

export async function rotation(report: Report, directory: string, isShort: boolean): Promise<void> {
  report.section('the authority is rotated under load')
  mkdirSync(directory, { recursive: true })
  await compileApps(new URL('rotation-apps', import.meta.url))
  const closed = await SecureCluster.start({ directory })
  const opened: Opened = [closed.cluster]
  try {
    await rotate(report, closed, opened, isShort)
    if (!isShort) await withFixture(closed.cluster, directory, 'platform', (fixture) => rotatePlatform(report, fixture))
  } finally {
    for (const one of opened.toReversed()) await one.close()
  }
}

async function rotate(report: Report, closed: SecureCluster, opened: Opened, isShort: boolean): Promise<void> {
  const { cluster, directory, owner, asOwner } = closed
  const admin = await closed.root()
  const settings = createApp({ cluster: admin, namespace: 'shop', name: 'safe' }).settings()
  await settings.set('code', 'first code', { secret: true })
  await settings.set('code', code, { secret: true })
  const oldKey = await admin.auth.namespaceKey('shop')
  const oldId = (await admin.trust.status()).trust
  const laptop = await closed.laptop('ada', 'root')
  const oldCopy = new Machine(directory, 'copy')
  mkdirSync(join(oldCopy.identityFile, '..'), { recursive: true })
  copyFileSync(laptop.identityFile, oldCopy.identityFile)
  const others = isShort ? undefined : await OtherClients.start(report, closed, laptop)
  const load = await startLoad(closed, opened)
  const outstanding = (): Promise<string> => owner.ok(`trust rotate --status -o value ${asOwner}`)

  await report.check('it begins, and a second rotation is refused', async () => {
    await load.progress()
    await owner.ok(`trust rotate ${asOwner}`)
    await owner.refused('Conflict', `trust rotate ${asOwner}`)
    return load.progress()
  })
  await report.check('a member is restarted in the middle', async () => {
    const leader = await cluster.whole(names)
    await cluster.server(leader).stop()
    await load.progress()
    cluster.start(leader)
    await cluster.whole(names)
    return load.progress()
  })
  await report.check(
    'connected clients renew by themselves, and the end waits for the laptop that is offline',
    async () => {
      await until('only ada is outstanding', async () => (await outstanding()) === 'ada')
      const told = await owner.refused('Conflict', `trust rotate --finish ${asOwner}`)
      expect(told.includes('not renewed yet: ada.'), told)
    },
  )
  await others?.during()
  await report.check('the laptop comes back, and renews with an ordinary command', async () => {
    await until('nobody is outstanding', async () => {
      await laptop.ok('put app/mode blue')
      return (await outstanding()) === ''
    })
  })
  await others?.exportAnew()
  await report.check('it ends, and no request has failed', async () => {
    await owner.ok(`trust rotate --finish ${asOwner}`)
    expect((await admin.trust.status()).trust !== oldId, 'the authority is the old one')
    expect((await laptop.ok('get app/mode')) === 'blue', 'the laptop reads something else')
    return load.progress()
  })
  await load.stop()
  await others?.after()
  await report.check('a certificate of the old authority is refused', async () => {
    const told = await oldCopy.refused('CertificateInvalid', 'get app/mode')
    expect(told.includes('rotated'), told)
  })
  await report.check('the old secret opens no version of the settings, and the new one opens each', async () => {
    const newKey = await admin.auth.namespaceKey('shop')
    const read = (key: Uint8Array): Promise<unknown> => {
      const state = async () => ({ store: admin.store, auth: { namespaceKey: onlyKey(key) } })
      const ports = {
        clock: { wallMs: Date.now },
        random: systemRandom,
        state,
        names: async () => ({ namespace: 'shop', name: 'safe' }),
      }
      return new StoredSettings(ports, undefined)
        .get('code')
        .catch((error: unknown) => isNitroError(error) && error.code)
    }
    const found = [await read(oldKey), await read(newKey)]
    await settings.rollback(1)
    found.push(await read(oldKey), await read(newKey))
    expect(found.join() === `DataCorrupt,${code},DataCorrupt,first code`, `the keys open: ${found.join()}`)
  })
}

/** Starts a service that reads its secret, and clients that stay connected or connect anew each time. */
async function startLoad(closed: SecureCluster, opened: Opened): Promise<RepeatedRequests> {
  const { directory, owner, asOwner } = closed
  const invite = await owner.invite(`invite --service shop/worker ${asOwner}`)
  const environment = { NITROSTATE_INVITE: await owner.invite(`invite --service shop/safe ${asOwner}`) }
  const service = new AppProcess('safe', { directory: join(directory, 'safe'), environment })
  opened.push({ close: () => service.kill() })
  const { identityFile: identity } = await closed.laptop('bob', 'root')
  const timeoutMs = 30_000
  const [byFile, byInvite] = [await connect({ identity, timeoutMs }), await connect({ invite, timeoutMs })]
  const caller = createApp({ identity, namespace: 'shop', timeoutMs })
  const load = new RepeatedRequests()
  opened.push(byFile, byInvite, caller, { close: () => load.stop() })
  const call = async (app: typeof caller): Promise<void> => {
    const answer = await app.call<{ code: string }>('safe', 'Open', {})
    expect(answer.code === code, `the service reads ${answer.code}`)
  }
  await until('the service answers', () => call(caller).then(() => true), { why: () => service.told })
  load.add('a client with an identity file', 20, () => byFile.store.put('shop/file', 'x'))
  load.add('a client with an invite', 20, () => byInvite.store.put('shop/invite', 'x'))
  load.add('a caller of the service', 20, () => call(caller))
  load.add('a new client with the old invite', 400, async () => {
    await using client = await connect({ invite, timeoutMs })
    await client.store.put('shop/new', 'x')
  })
  load.add('a new caller with the identity file', 400, async () => {
    await using app = createApp({ identity, namespace: 'shop', timeoutMs })
    await call(app)
  })
  return load
}

/** etcdctl, with files that were exported before the rotation and during it. */
class OtherClients {
  private readonly report: Report
  private readonly laptop: Machine
  private readonly old: EtcdFiles
  private exported: EtcdFiles | undefined

  static async start(report: Report, { directory }: SecureCluster, laptop: Machine): Promise<OtherClients> {
    const copy = new Machine(directory, 'old-tools')
    mkdirSync(join(copy.identityFile, '..'), { recursive: true })
    copyFileSync(laptop.identityFile, copy.identityFile)
    return new OtherClients(report, laptop, await EtcdFiles.write(copy))
  }

  private constructor(report: Report, laptop: Machine, old: EtcdFiles) {
    this.report = report
    this.laptop = laptop
    this.old = old
  }

  async during(): Promise<void> {
    await this.report.check('etcdctl goes on with the old certificate', async () => {
      await this.old.ok('put', 'app/etcd', 'old')
    })
  }

  async exportAnew(): Promise<void> {
    await this.report.check('files that are exported now name both authorities', async () => {
      this.exported = await EtcdFiles.write(this.laptop)
      await this.exported.ok('put', 'app/etcd', 'new')
      expect(readFileSync(this.exported.paths.authority, 'utf8').split('BEGIN').length === 3, 'ca.crt has not two')
    })
  }

  async after(): Promise<void> {
    await this.report.check('they still work, and the identity file can be renewed', async () => {
      await this.exported?.ok('put', 'app/etcd', 'after')
      await this.laptop.ok('trust renew')
    })
  }
}
