/** BFT members prove their keys on every link, so that none can count as several. */
import { expect, test } from 'vitest'
import { memberFrames } from '../../../base/index.ts'
import { connectSession } from '../../../net/index.ts'
import type { Encryption } from '../../../net/index.ts'
import { keyProofMessage } from '../../../src/replica/index.ts'
import { impersonate, impersonations } from '../../simulator/byzantine/impersonation.ts'
import { BftWorld, encrypted } from './bft-world.ts'
import type { Member } from './bft-world.ts'

const withTls: Encryption = { accepts: () => 'never', dials: () => 'never' }
const helloOf = (node: Member) => node.replica.handshakes.hello('control')
const isFlagOn = (node: Member) => node.replica.group?.machine?.activation.flagOn(12) === true

async function dialAs(world: BftWorld, hello, to: Member) {
  const link = await world.network.transport('liar').dial(to.address, { timeoutMs: 1_000 })
  const session = await connectSession(link, hello, {
    scheduler: world.time,
    timeoutMs: 1_000,
    verify: () => undefined,
  })
  const closed = new Promise((resolve) => session.start({ message() {}, close: (error) => resolve(error?.code) }))
  return { session, closed }
}

test.each(['plain', 'TLS'])("a member that dials under another's name is refused on a %s link", async (kind) => {
  await using world = new BftWorld()
  const [a, b, , d] = await world.found(kind === 'TLS' ? encrypted : {})
  await world.until(() => isFlagOn(b))
  const linked = b.replica.links.helloOf('a')
  const transport = world.network.transport('liar', kind === 'TLS' ? withTls : undefined)
  const dial = ({ address }) => transport.dial(address, { timeoutMs: 1_000 })
  const sign = (message) => d.replica.dataDirectory.keys.pair.sign(message)
  for (const way of impersonations) {
    const attempt = { way, victim: helloOf(a), link: await dial(b), dialVictim: () => dial(a), sign }
    const refusal = way === 'older release' ? 'UnsupportedVersion' : 'CertificateInvalid'
    expect(await impersonate({ ...attempt, scheduler: world.time }), way).toBe(refusal)
  }
  expect(b.replica.links.helloOf('a')).toBe(linked)
})

test('a proof counts neither at another member nor on another link, and silence is no proof', async () => {
  await using world = new BftWorld()
  const [a, b, , d] = await world.found()
  const hello = helloOf(a)
  const relayed = ({ challenge }) => ({ ...helloOf(d), challenge })
  const replayed = () => helloOf(b)
  for (const verifierOf of [relayed, replayed]) {
    const { session, closed } = await dialAs(world, hello, b)
    const proof = a.replica.dataDirectory.keys.pair.sign(keyProofMessage(hello, verifierOf(session.remote), true))
    session.send(memberFrames.keyProof, proof)
    expect(await closed).toBe('CertificateInvalid')
  }
  expect(await (await dialAs(world, hello, b)).closed).toBe('Timeout')
})

test('one member that is restarted with TLS by mistake locks no client out of a plain cluster', async () => {
  await using world = new BftWorld()
  const [a] = await world.found()
  await a.auth.roleAdd('any')
  await (await world.restart(a, { tls: 'on' })).store.put('k', 'v')
  await world.pass(1_000)
  expect((await (await world.client(['b'])).store.get('k')).text()).toBe('v')
})
