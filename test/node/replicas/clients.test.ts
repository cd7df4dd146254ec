/** Invites, identities and certificates of a discovered cluster outlive its members. */
import { expect, test } from 'vitest'
import { Identity, connect, enter } from '../../../src/client/index.ts'
import { decodeInvite } from '../../../src/identity/index.ts'
import { simulatedCertificates } from '../../../src/testing/ports/certificates.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { Replicas } from './world.ts'

const certificates = simulatedCertificates(new SeededRandom(2))

/** Starts three replicas and invites a user. For clients, the name also resolves to the hosts in `stale`. */
async function withUser() {
  const world = new Replicas()
  await world.run('a', 'b', 'c')
  const stale: string[] = []
  const resolve = async (host: string) => (host === 'peers' ? [...stale, ...world.nodes.keys()] : [host])
  const ports = { ...world.clientPorts, resolve }
  const invite = decodeInvite((await world.at('a').trust.invite({ user: 'ada', role: 'root', uses: 2 })).invite)
  const content = await enter(invite, certificates, ports)
  const identity = new Identity(content, { certificates, wallMs: () => world.clock.wallMs() })
  return { world, stale, invite, options: { endpoints: content.endpoints, identity, ports } }
}

test('a client, an identity and an invite work when all addresses are new, and the name has dead and unready ones', async () => {
  const { world, stale, invite, options } = await withUser()
  await using early = await connect(options)
  await early.store.put('k', 'v')
  await world.kill('a', 'b', 'c')
  await Promise.all([world.start('x', {}, 'a'), world.start('y', {}, 'b'), world.start('z', {}, 'c')])
  await world.ready('x', 'y', 'z')
  await world.start('unready', { joinSecret: 'another secret of more than thirty-two characters' })
  stale.push('a', 'b')
  world.network.partition('client', 'a', 'blackhole')

  expect((await early.store.get('k'))?.text()).toBe('v')
  for (let round = 0; round < 8; round++) {
    await using late = await connect({ ...options, failFast: true })
    expect((await late.store.get('k'))?.text()).toBe('v')
  }
  expect((await enter(invite, certificates, options.ports)).endpoints[0]).toBe('peers:1')
})

test('a client that knows only the name leaves a member that is cut off', async () => {
  const { world, options } = await withUser()
  await using client = await connect({ ...options, endpoints: ['peers:1'] })
  await world.pass(100)
  const [own = ''] = client.endpoint.split(':')
  for (const host of world.nodes.keys()) if (host !== own) world.network.partition(own, host)
  await client.store.put('k', 'v')
  expect(client.endpoint).not.toBe(`${own}:1`)
})

test('a client learns that its cluster was founded anew, but not from replicas that are no members yet', async () => {
  const { world, options } = await withUser()
  await using client = await connect(options)
  await world.wipe('a', 'b', 'c')
  for (const host of ['x', 'y']) await world.start(host)
  await expect(client.store.get('k', { timeoutMs: 3_000 })).rejects.not.toMatchObject({ code: 'WrongCluster' })
  const watched = client.store
    .watch({ key: 'k' })
    .next()
    .catch((error: unknown) => error)
  await world.run('z')
  expect(await watched).toMatchObject({ code: 'WrongCluster' })
  await expect(client.store.put('k', 'v')).rejects.toThrow('connect a new client, with a new invite')
  await expect(connect(options)).rejects.toThrow('not a member of the cluster of this identity')
})

test('a certificate has the name and the learned address; invites name no learners, and are not for machines', async () => {
  const { world } = await withUser()
  let hosts: readonly string[] | undefined
  const issue: typeof certificates.issue = (issuer, request) => {
    hosts = request.hosts
    return certificates.issue(issuer, request)
  }
  await world.run('d')
  await world.kill('d')
  // Until it reaches a peer, it cannot know its address.
  for (const host of ['a', 'b', 'c']) world.network.partition('e', host)
  world.dns = () => ['a', 'b', 'c']
  await world.start('e', { advertise: '0.0.0.0:1', ports: { certificates: { ...certificates, issue } } }, 'd')
  await world.until(() => hosts !== undefined)
  expect(hosts).not.toContain('e')
  for (const host of ['a', 'b', 'c']) world.network.heal('e', host)
  world.dns = () => ['a', 'b', 'c', 'e']
  await world.pass(15_000)
  expect(hosts).toEqual(expect.arrayContaining(['e', 'peers']))

  const { trust } = world.at('e')
  expect(decodeInvite((await trust.invite({ user: 'bob' })).invite).endpoints).toEqual(['peers:1', 'a:1', 'b:1', 'c:1'])
  await expect(trust.invite({})).rejects.toThrow('start another replica')
})

const manual = { discover: undefined, joinSecret: undefined, bootstrapExpect: undefined }

test('without discover, a client shows the name that it was given, and waits while another cluster is there', async () => {
  const world = new Replicas({ ...manual, tls: 'on' })
  await world.run('a')
  const ports = { ...world.clientPorts, resolve: async (host: string) => (host === 'both' ? ['a', 'b'] : [host]) }
  const invite = decodeInvite((await world.at('a').trust.invite({ user: 'ada', role: 'root' })).invite)
  const identity = new Identity(await enter(invite, certificates, ports), { certificates, ...world.clock })
  await using client = await connect({ endpoints: ['both:1'], identity, ports })
  expect(client.endpoint).toBe('both:1')

  await world.kill('a')
  for (const host of ['a', 'b']) await world.start(host, {}, `other ${host}`)
  await world.pass(3_000)
  const written = client.store.put('k', 'v').catch((error: unknown) => error)
  await world.pass(2_000)
  await world.kill('a', 'b')
  await world.run('a')
  expect(await written).toHaveProperty('revision')
})

test('a client whose policy allows plain text uses it with a name of several machines', async () => {
  const world = new Replicas(manual)
  await world.run('a')
  const ports = { ...world.clientPorts, resolve: async () => ['a', 'b'] }
  const encryption = { accepts: () => 'also', dials: () => 'also' } as const
  await using client = await connect({ endpoints: ['a:1'], encryption, ports, failFast: true })
  expect(await client.store.get('k')).toBeUndefined()
})

test('a wrong identity is refused at once, even if another machine of the name is down', async () => {
  const world = new Replicas({ ...manual, tls: 'on' })
  await world.run('a', 'b')
  const ports = { ...world.clientPorts, resolve: async (host: string) => (host === 'both' ? ['b', 'down'] : [host]) }
  const invite = decodeInvite((await world.at('a').trust.invite({ user: 'ada', role: 'root' })).invite)
  const identity = new Identity(await enter(invite, certificates, ports), { certificates, ...world.clock })
  await expect(connect({ endpoints: ['both:1'], identity, ports })).rejects.toMatchObject({
    code: 'CertificateInvalid',
  })
})
