/**
 * Tests calls between apps of an encrypted cluster: confidentiality, authentication of the service, and authorisation
 * of the caller.
 */
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, freePorts, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { SecureCluster } from '../trust/secure-cluster.ts'
import { EtcdFiles } from '../trust/etcd-files.ts'
import type { Machine } from '../trust/machine.ts'
import { Relay } from '../trust/relay.ts'
import { AppProcess } from './app-process.ts'
import type { AppStart } from './app-process.ts'
import { curl } from './curl.ts'

/** Ada sends this in place of the name in her program. */
const secret = 'the-salary-of-ada-is-forty-two-thousand'
const denied = /PermissionDenied/
/** This error comes from the instance itself, because Eve may call only another endpoint. */
const refused = /eve may not call default\/helloworld\/call/

/** Starts its own cluster, because the shared one has no authentication. */
export async function trust(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section('apps of an encrypted cluster')
  const place = join(directory, 'trust')
  mkdirSync(place, { recursive: true })
  const closed = await SecureCluster.start({ directory: place })
  const apps = new Apps(closed)
  try {
    await check(report, closed, apps)
  } finally {
    await apps.close()
    await closed.cluster.close()
  }
}

/** Programs with the identities of services. */
class Apps {
  private readonly closed: SecureCluster
  private readonly started: AppProcess[] = []

  constructor(closed: SecureCluster) {
    this.closed = closed
  }

  /** Starts a program that gets the identity of a service by an invite. */
  async start(name: string, service: string, { environment, ...others }: Partial<AppStart> = {}): Promise<AppProcess> {
    const { owner, asOwner } = this.closed
    const invite = await owner.invite(`invite --service ${service} ${asOwner}`)
    return this.run(name, { ...others, environment: { NITROSTATE_INVITE: invite, ...environment } })
  }

  /** Starts Micro's example call on a user's laptop. */
  call(laptop: Machine, name = 'Alice'): AppProcess {
    copyFileSync(laptop.identityFile, join(laptop.home, 'ada.pem'))
    return this.run('micro', { directory: laptop.home, texts: { Alice: name } })
  }

  private run(name: string, options: Partial<AppStart>): AppProcess {
    const app = new AppProcess(name, { directory: join(this.closed.directory, `${name}-app`), ...options })
    this.started.push(app)
    return app
  }

  async close(): Promise<void> {
    await Promise.all(this.started.map((app) => app.kill()))
  }
}

async function check(report: Report, closed: SecureCluster, apps: Apps): Promise<void> {
  const { owner, asOwner, directory } = closed
  await owner.ok(`role add callers ${asOwner}`)
  await owner.ok(`role grant-permission callers read default/helloworld --service ${asOwner}`)
  await owner.ok(`role add others ${asOwner}`)
  await owner.ok(`role grant-permission others read default/helloworld/other --service ${asOwner}`)
  const [ada, eve] = [await closed.laptop('ada', 'callers'), await closed.laptop('eve', 'others')]
  const [port = 0, relayPort = 0, falsePort = 0] = await freePorts(3)
  const relay = await Relay.start({ port: relayPort, target: port, record: join(directory, 'between-apps') })
  const listen = `127.0.0.1:${port}`
  const service = await apps.start('micro-service', 'default/helloworld', {
    environment: { NITROSTATE_APP_LISTEN: listen, NITROSTATE_APP_ADVERTISE: relay.address },
  })

  await report.check('Micro 4: a call from a machine elsewhere, by an identity file', async () => {
    await until('the service answers', () => apps.call(ada).prints(/^Hello Alice$/m))
  })
  await report.check('whoever records the bytes finds no input', async () => {
    await apps.call(ada, secret).prints(new RegExp(`^Hello ${secret}$`, 'm'))
    const { length } = relay.recorded()
    expect(length > 1_000, `only ${length} bytes passed the relay, which is too little to tell`)
    expect(relay.finds({ secret }).length === 0, 'the relay has read the input')
    return `${length} bytes`
  })

  await report.check('a user without the right is refused by frames', async () => {
    const call = apps.call(eve)
    await call.ended
    expect(refused.test(call.err) && denied.test(call.err), `the call ends with\n${call.told}`)
  })
  await report.check('and by HTTP', async () => {
    const heard = await Promise.all([ada, eve].map((laptop) => byHttp(laptop, listen)))
    expect(heard[0] === '{"msg":"Hello web"}200', `Ada hears ${heard[0]}`)
    expect(refused.test(heard[1] ?? '') && heard[1]?.endsWith('403') === true, `Eve hears ${heard[1]}`)
  })
  await report.check('and when a gateway calls for it', async () => {
    const environment = { NITROSTATE_APP_NAMESPACE: 'default' }
    const gateway = (user: string): Promise<AppProcess> =>
      apps.start('gateway', 'nitro/gateway', { args: [user], environment })
    const first = await gateway('ada')
    await first.ended
    // An invite gives a gateway its role, which has to see the services of each namespace that it serves.
    await owner.ok(`role grant-permission nitro/gateway read default --service ${asOwner}`)
    await (await gateway('ada')).prints(/^answer: \{"msg":"Hello gate"\}$/m)
    await (await gateway('eve')).prints(/^refused: .*eve may not call/m)
  })

  await report.check('an app with the identity of another service can not enter itself', async () => {
    const other = await apps.start('micro-service', 'default/blog')
    await other.ended
    expect(denied.test(other.err), `it ends with\n${other.told}`)
  })
  await report.check('and is not called where the service should be', async () => {
    await service.stop()
    const impostor = await apps.start('impostor', 'default/blog', {
      environment: { NITROSTATE_APP_LISTEN: `127.0.0.1:${falsePort}` },
    })
    await impostor.prints(/^ready$/m)
    const honest = await apps.start('micro-service', 'default/helloworld', {
      environment: { NITROSTATE_APP_ADVERTISE: `127.0.0.1:${falsePort}` },
    })
    await until('callers find the false address, and refuse who is there', async () => {
      const call = apps.call(ada)
      await call.ended
      return call.err.includes('CertificateInvalid')
    })
    expect(!impostor.out.includes('called'), `the impostor prints\n${impostor.told}`)
    expect(honest.running, `the service has ended:\n${honest.told}`)
  })
  relay.stop()
}

/** Calls over HTTPS with the laptop's certificate, and returns the body and status. */
async function byHttp(laptop: Machine, address: string): Promise<string> {
  const { authority, certificate, key } = (await EtcdFiles.write(laptop)).paths
  const shown = `--cacert ${authority} --cert ${certificate} --key ${key} --insecure`
  const body = `-H 'Content-Type: application/json' -d '{"name":"web"}' -w '%{http_code}'`
  return (await curl(`${shown} ${body} https://${address}/helloworld/Call`)).out
}
