/**
 * Tests the commands that set up an encrypted cluster, from the first machine to a service, and checks that recorded
 * traffic reveals no secrets.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { decodeInvite, readIdentityFile } from '../../../src/identity/index.ts'
import { connect } from '../../../src/client/index.ts'
import { expect, expectRefusal, freePorts, isBft, ServerProcess, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { SecureCluster, names } from './secure-cluster.ts'
import { identityBy } from './identity.ts'
import type { Machine } from './machine.ts'
import { EtcdFiles } from './etcd-files.ts'
import { Relay } from './relay.ts'

const [key, value, password] = ['app/salary-of-ada', 'forty-two thousand', 'correct-horse-battery']
const written = { 'a key': key, 'a value': value, 'a password': password }

/** The setup that later parts reuse. */
export interface SharedSetup {
  readonly closed: SecureCluster
  /** Ada's laptop. She may read and write below `app/`. */
  readonly laptop: Machine
  /** A relay in front of the third member. */
  readonly memberRelay: Relay
}

/** Leaves the cluster running for later parts. */
export async function lines(report: Report, directory: string): Promise<SharedSetup> {
  report.section('the lines that people type, on three machines, a laptop and for a service')
  const [memberPort = 0, clientPort = 0] = await freePorts(2)
  const portOf = (address: string): number => Number(address.split(':')[1])
  const relays: Relay[] = []
  const closed = await SecureCluster.start({
    directory,
    advertised: {
      n3: async (cluster) => {
        const record = join(directory, 'between-members')
        relays.push(await Relay.start({ port: memberPort, target: portOf(cluster.at('n3').address), record }))
        return `127.0.0.1:${memberPort}`
      },
    },
  })
  const { cluster, owner, asOwner } = closed
  const record = join(directory, 'before-a-client')
  relays.push(await Relay.start({ port: clientPort, target: portOf(cluster.at('n1').address), record }))
  const secrets: Record<string, string | Uint8Array> = {
    ...written,
    ...(isBft()
      ? { 'the founding secret': foundingSecretOf(closed) }
      : secretsOf('the invite of members', closed.invite)),
  }

  if (isBft()) {
    await report.check('an invite for a machine is refused', () =>
      expectRefusal(owner.run(`invite ${asOwner}`), 'ProtocolMismatch', /no invites for machines, because/),
    )
  }
  await report.check(isBft() ? 'all founders are voters' : 'two invited machines become voters', async () => {
    const expected = (isBft() ? cluster.founders : names).toSorted().join()
    await until('all vote', async () => {
      const members = await cluster.members('n1')
      const voters = members.filter(({ role }) => role === 'voter').map(({ name }) => name)
      expect(voters.toSorted().join() === expected, `voters are ${voters.join()}, not ${expected}`)
      return true
    })
  })

  await closed.role('app', 'app/')
  const laptop = await closed.laptop('ada', 'app')
  await report.check('a laptop logs in, writes and reads', async () => {
    await laptop.ok(['put', key, value, '--endpoints', relays[1]?.address ?? ''])
    expect((await laptop.ok(`get ${key}`)) === value, 'it reads something else')
    await laptop.refused('PermissionDenied', 'put elsewhere x')
    const content = await readIdentityFile(laptop.identityFile)
    expect(content !== undefined, `there is no ${laptop.identityFile}`)
    secrets["ada's private key"] = content.key
    secrets["ada's private key as text"] = Buffer.from(content.key).toString('base64')
  })

  await report.check('etcdctl works with the files of login --etcd, and with a password', async () => {
    const files = await EtcdFiles.write(laptop)
    expect((await files.ok('get', key, '--print-value-only')) === value, 'it reads something else')
    await owner.ok(`user add bob ${asOwner}`, `${password}\n`)
    await owner.ok(`user grant-role bob app ${asOwner}`)
    await files.nobody.at(relays[1]?.address ?? '').ok('--user', `bob:${password}`, 'put', key, value)
  })

  await report.check('a service gets its identity by the invite in its environment, whenever it starts', async () => {
    const line = await owner.ok(`invite --service shop/billing ${asOwner}`)
    const invite = /^NITROSTATE_INVITE=(\S+)$/m.exec(line)?.[1]
    expect(invite !== undefined, `no variable is printed:\n${line}`)
    Object.assign(secrets, secretsOf('the invite of a service', invite))
    for (const round of ['first', 'second']) {
      const identity = await identityBy(invite)
      expect(identity.user === 'shop/billing', `the identity is that of ${identity.user}`)
      await using client = await connect({ endpoints: identity.content.endpoints, identity })
      await client.store.put('shop/start', round)
      expect((await client.store.get('shop/start'))?.text() === round, 'it reads something else')
    }
  })

  await report.check('whoever records the bytes finds no key, value or password', async () => {
    for (const relay of relays) {
      const { length } = relay.recorded()
      expect(length > 5_000, `only ${length} bytes passed the relay, which is too little to tell`)
      const found = relay.finds(secrets)
      expect(found.length === 0, `the relay has read ${found.join(', ')}`)
    }
    return relays.map((relay) => `${relay.recorded().length} bytes`).join(', ')
  })
  await report.check('where a server speaks plain text, the recorder finds them', () => plainIsRead(directory))

  await report.check('no secret is in logs or in the list of processes', () => {
    const logs = readdirSync(directory).filter((name) => name.endsWith('.log'))
    expect(logs.length >= names.length, `there are only the logs ${logs.join()}`)
    const pids = names.map((name) => cluster.server(name).pid).join()
    const { stdout } = spawnSync('ps', ['-ww', '-o', 'args=', '-p', pids], { encoding: 'utf8' })
    const [option, servers] = isBft() ? ['--founding-secret', names.length] : ['--invite @', names.length - 1]
    expect(stdout.split(option).length === servers + 1, `ps does not show the servers:\n${stdout}`)
    const places = { ps: stdout, ...Object.fromEntries(logs.map((name) => [name, read(directory, name)])) }
    for (const [place, text] of Object.entries(places)) {
      const found = Object.keys(secrets).filter((name) => Buffer.from(text).includes(secrets[name] as string))
      expect(found.length === 0, `${place} shows ${found.join(', ')}`)
    }
  })
  relays[1]?.stop()
  return { closed, laptop, memberRelay: relays[0] as Relay }
}

const read = (directory: string, name: string): string => readFileSync(join(directory, name), 'utf8')

function foundingSecretOf({ cluster }: SecureCluster): string {
  const args = cluster.command('n1')
  return readFileSync(args[args.indexOf('--founding-secret') + 1] ?? '', 'utf8')
}

function secretsOf(name: string, invite: string): Record<string, string | Uint8Array> {
  return { [name]: invite, [`the secret in ${name}`]: decodeInvite(invite).secret }
}

async function plainIsRead(directory: string): Promise<void> {
  const [port = 0, relayPort = 0] = await freePorts(2)
  const args = ['--name', 'plain', '--data-dir', join(directory, 'plain'), '--listen', `127.0.0.1:${port}`]
  const server = new ServerProcess({ args, logPath: join(directory, 'plain.log') })
  const relay = await Relay.start({ port: relayPort, target: port, record: join(directory, 'plain-text') })
  try {
    const client = await until('it serves', () => connect({ endpoints: [relay.address], followLeader: false }))
    await client.store.put(key, value)
    await client.close()
    const found = relay.finds({ key, value })
    expect(found.join() === 'key,value', `it found only ${found.join() || 'nothing'}`)
  } finally {
    relay.stop()
    await server.kill()
  }
}
