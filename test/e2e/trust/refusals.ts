/**
 * Tests that an encrypted cluster rejects clients and members without valid credentials, with an error code and advice
 * on what to do.
 */
import { cpSync, readFileSync, rmSync } from 'node:fs'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls, createServer } from 'node:tls'
import type { ConnectionOptions, TlsOptions } from 'node:tls'
import { isNitroError } from '../../../base/index.ts'
import { readIdentityFile, nodeCertificates } from '../../../src/identity/index.ts'
import { Identity, connect } from '../../../src/client/index.ts'
import { expect, freePorts, ServerProcess, sleep, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { names } from './secure-cluster.ts'
import { identityBy } from './identity.ts'
import { EtcdFiles } from './etcd-files.ts'
import type { SharedSetup } from './lines.ts'
import { Machine } from './machine.ts'
import { Relay } from './relay.ts'

/** The certificate lifetime on the server that tests expiry. */
const briefMs = 3_000
const invited = /nitrostate invite --user/

export async function refusals(report: Report, setup: SharedSetup): Promise<void> {
  report.section('those who have to stay out')
  const { closed, laptop, memberRelay } = setup
  const { cluster, owner, asOwner, directory } = closed
  const brief = await ForeignServer.start(directory, 'brief', ['--certificate-ttl-ms', String(briefMs)])
  const other = await ForeignServer.start(directory, 'other')
  try {
    await report.check('a certificate that has expired', async () => {
      await sleep(briefMs)
      const told = await brief.guest.refused('CertificateInvalid', 'get app/x')
      expect(/ended \d+ s ago/.test(told) && invited.test(told), told)
      const { code, err } = await (await EtcdFiles.write(brief.guest)).ctl(['get', 'app/x'])
      expect(
        code !== 0 && err.includes('Unauthenticated desc = etcdserver: the certificate ended'),
        `etcdctl ended with ${code}: ${err}`,
      )
    })
    await report.check('a certificate of another authority', async () => {
      const there = `--endpoints ${cluster.at('n1').address}`
      const told = await other.guest.refused('CertificateInvalid', `get app/x ${there}`)
      expect(invited.test(told), told)
      // Our CLI would reject the server's certificate first. `etcdctl` can skip that verification.
      const files = await EtcdFiles.write(other.guest)
      const stranger = files.at(cluster.at('n1').address)
      const { code, err } = await stranger.ctl(['--insecure-skip-tls-verify', 'get', 'app/x'])
      expect(
        code !== 0 && err.includes('Unauthenticated desc = etcdserver: another authority'),
        `etcdctl ended with ${code}: ${err}`,
      )
    })
  } finally {
    await Promise.all([brief.server.kill(), other.server.kill()])
  }

  await report.check('a certificate that was revoked', async () => {
    const eve = await closed.laptop('eve', 'app')
    await eve.ok('put app/eve x')
    const files = await EtcdFiles.write(eve)
    await owner.ok(`trust revoke eve ${asOwner}`)
    const told = await eve.refused('CertificateRevoked', 'get app/eve')
    expect(invited.test(told), told)
    const { code, err } = await files.ctl(['get', 'app/eve'])
    expect(
      code !== 0 && err.includes('Unauthenticated desc = etcdserver: the certificate of eve was revoked'),
      `etcdctl ended with ${code}: ${err}`,
    )
  })

  await report.check('a certificate for another service', async () => {
    const [blog, billing] = await Promise.all(
      ['blog/web', 'shop/billing'].map(async (service) => {
        const identity = await identityBy(await owner.invite(`invite --service ${service} ${asOwner}`))
        return connect({ endpoints: identity.content.endpoints, identity })
      }),
    )
    try {
      const found = await blog?.store.get('shop/start').then(
        () => undefined,
        (error: unknown) => error,
      )
      expect(isNitroError(found, 'PermissionDenied'), `blog/web reads below shop/: ${String(found)}`)
      const told = await answerOf(blog?.identity?.server() ?? {}, billing?.identity?.client('shop/stock') ?? {})
      expect(told === 'the other end is blog/web, not shop/stock', told)
    } finally {
      await Promise.all([blog?.close(), billing?.close()])
    }
  })

  await report.check('a copied data directory without its keys', async () => {
    const { dataDir } = cluster.at('n3')
    await cluster.server('n3').stop()
    const copy = join(directory, 'copy')
    cpSync(dataDir, copy, { recursive: true })
    rmSync(join(copy, 'keys'))
    const args = cluster.command('n3').map((one) => (one === dataDir ? copy : one))
    const thief = new ServerProcess({ args, logPath: join(directory, 'copy.log') })
    const { code } = await thief.end()
    expect(code !== 0 && thief.stderr.includes('IdentityLost'), thief.tail())
    expect(thief.stderr.includes('nitrostate member replace n3'), `no command is named:\n${thief.tail()}`)
    cluster.start('n3')
    await cluster.whole(names)
  })

  await report.check('a relay between members, although its certificate is valid', async () => {
    memberRelay.stop()
    const content = await readIdentityFile(laptop.identityFile)
    expect(content !== undefined, 'ada is not logged in')
    const { credentials } = new Identity(content, { certificates: nodeCertificates, wallMs: () => Date.now() })
    const log = join(directory, 'n3.log')
    const before = readFileSync(log).length
    const { port, target } = memberRelay.options
    const middle = await Relay.start({ port, target, record: join(directory, 'in-the-middle'), credentials })
    try {
      const refused = /"CertificateInvalid".* does not prove who it is.*nitrostate member list/
      await until('a member refuses it', () => refused.test(readFileSync(log, 'utf8').slice(before)))
      expect(middle.recorded().length > 0, 'nothing came to the relay')
      const client = await cluster.client(['n1'])
      await client.store.put('secret-of-members', 'for their eyes only')
      const found = middle.finds({ key: 'secret-of-members', value: 'for their eyes only' })
      expect(found.length === 0, `the relay has read ${found.join(' and ')}`)
    } finally {
      middle.stop()
    }
  })
  await report.check('when it is gone, the members link again', async () => {
    const honest = await Relay.start(memberRelay.options)
    expect(honest.address === memberRelay.address, 'it has another address')
    await cluster.whole(names)
  })
}

/** Attempts a TLS connection and returns the outcome: "welcome" if both ends accept each other. */
async function answerOf(server: TlsOptions, client: ConnectionOptions): Promise<string> {
  const listener = createServer(server, (socket) => socket.on('error', () => undefined).end('welcome'))
  listener.listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const { port } = listener.address() as AddressInfo
  const socket = connectTls({ ...client, host: '127.0.0.1', port })
  try {
    return await new Promise((resolve) => {
      socket.once('data', (bytes) => resolve(bytes.toString()))
      socket.once('error', (error) => resolve(error.message))
    })
  } finally {
    socket.destroy()
    listener.close()
  }
}

/** A server with a different certificate authority, and one of its users. */
class ForeignServer {
  readonly server: ServerProcess
  readonly guest: Machine

  static async start(directory: string, name: string, more: readonly string[] = []): Promise<ForeignServer> {
    const [port = 0] = await freePorts(1)
    const dataDir = join(directory, name)
    const guest = new Machine(directory, `guest-of-${name}`)
    const args = ['--name', name, '--data-dir', dataDir, '--listen', `127.0.0.1:${port}`]
    const server = new ServerProcess({
      args: [...args, '--tls', 'on', ...more],
      logPath: join(directory, `${name}.log`),
    })
    const owner = new Machine(directory, `owner-of-${name}`)
    const invite = await until('it makes an invite', () => owner.invite(`invite --user guest --data-dir ${dataDir}`))
    await guest.ok(`login ${invite}`)
    return new ForeignServer(server, guest)
  }

  private constructor(server: ServerProcess, guest: Machine) {
    this.server = server
    this.guest = guest
  }
}
