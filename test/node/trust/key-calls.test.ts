/** What a member checks before it gives a certificate for a signing key, or a signing key for a certificate. */
import { describe, expect, test } from 'vitest'
import { Fields, emptyBytes, equalBytes, utf8 } from '../../../base/index.ts'
import { certificateRequestText } from '../../../execution/codec.ts'
import { addKeyOfHolder, certifyByKey } from '../../../src/node/trust/key-calls.ts'
import { nodeSignatures } from '../../../src/disk/index.ts'

const [ada, eve] = ['ada', 'eve'].map((seed) => nodeSignatures.pair(utf8(seed)))

/** A member that knows the key of ada. */
function member() {
  const state = { isRevoked: false, done: [] }
  const isKeyOf = (user, key) => !state.isRevoked && user === 'ada' && equalBytes(key, ada.publicKey)
  const machine = { activation: { flagOn: () => true }, auth: { revision: 1 }, trust: { isKeyOf } }
  const engine = { query: async () => emptyBytes, command: async (_, method) => state.done.push(method) }
  return { state, ports: { engine, machine: () => machine, signatures: nodeSignatures } }
}

const codeOf = (work) =>
  work.then(
    () => 'ok',
    ({ code }) => code,
  )

describe('a certificate for a signing key', () => {
  function requestOf(pair, signer = pair) {
    const request = { user: 'ada', key: pair.publicKey, publicKey: utf8('of the certificate') }
    return { ...request, signature: signer.sign(certificateRequestText(request)) }
  }

  const certify = (ports, request, issue) => codeOf(certifyByKey(ports, new Fields(request, 'a call'), {}, issue))

  test.each([
    ['is issued for a request that the key has signed', requestOf(ada), 'ok', ['ada']],
    ['is not issued for a request that another key has signed', requestOf(ada, eve), 'AuthFailed', []],
    ["is not issued for a key that is not the user's", requestOf(eve), 'AuthFailed', []],
    ['is not issued for another private key', { ...requestOf(ada), publicKey: utf8('of eve') }, 'AuthFailed', []],
  ])('%s', async (_, request, code, issued) => {
    const { ports, state } = member()
    expect(await certify(ports, request, async (user) => state.done.push(user))).toBe(code)
    expect(state.done).toEqual(issued)
  })

  test('is withheld if the key is revoked while it is issued', async () => {
    const { ports, state } = member()
    expect(await certify(ports, requestOf(ada), async () => (state.isRevoked = true))).toBe('AuthFailed')
  })
})

test("only the holder of one of the cluster's own certificates gets a signing key", async () => {
  const { ports, state } = member()
  const add = (by) => codeOf(addKeyOfHolder(ports, by, eve.publicKey, {}))
  for (const by of [undefined, { user: 'eve', holder: '' }]) expect(await add(by)).toBe('CertificateInvalid')
  expect(await add({ user: 'eve', holder: 'user/eve' })).toBe('ok')
  expect(state.done).toEqual(['addKey'])
})
