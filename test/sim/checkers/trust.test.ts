import { expect, test } from 'vitest'
import type { Machine } from '../../../execution/index.ts'
import type { LinkSecurity } from '../../../net/index.ts'
import { CertificateValidity } from '../../simulator/checkers/trust/certificate-validity.ts'
import { EncryptionIsRequired } from '../../simulator/checkers/trust/encryption-required.ts'
import { MemberAuthentication } from '../../simulator/checkers/trust/member-authentication.ts'
import type { SentFrame } from '../../simulator/checkers/trust/frames.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { simulatedCertificates } from '../../../src/testing/ports/certificates.ts'
import { encodeCall, frameKinds } from '../../../src/wire/index.ts'
import { entry, uncounted } from './fixtures.ts'

const [hello, refusal, message, hint] = [
  [0, 1],
  [0, 2],
  [2, 16],
  [2, 39],
].map((bytes) => Uint8Array.from(bytes)) as [Uint8Array, Uint8Array, Uint8Array, Uint8Array]
const machine = (trust: object): Machine => ({ trust: { isRevoked: () => false, ...trust } }) as unknown as Machine

const said = ([version = 0, kind = 0]: Uint8Array, nowMs: number, security?: LinkSecurity, awakeMs = 0): SentFrame => ({
  version,
  kind,
  security,
  nowMs,
  awakeMs,
  wallMs: nowMs,
})

test('messages that go through a man in the middle are found, and a welcome for a thief; handshakes are not', () => {
  const found: string[] = []
  const checker = new MemberAuthentication((what) => found.push(what), uncounted)
  for (const frame of [hello, refusal, hint]) checker.passed({ from: 'n1', to: 'n2', frame })
  checker.passed({ from: 'n1', to: 'n2', frame: refusal, isPretended: true })
  expect(found).toEqual([])
  checker.passed({ from: 'n1', to: 'n2', frame: message })
  checker.passed({ from: 'n1', to: 'n2', frame: hello, isPretended: true })
  expect(found).toEqual([
    'n1 and n2 do not notice who is between them: a message of kind 16 goes through',
    'n1 takes a thief for n2',
  ])
})

test.each([
  ['bft', 'join', {}, 0],
  ['bft', 'join', { invite: { number: 1 } }, 2],
  ['bft', 'trust.enter', {}, 2],
  ['raft', 'join', {}, 2],
])('on %s, a relayed call of %s with %j and its reply are reported %i times', (consensus, method, params, count) => {
  const found = []
  const checker = new MemberAuthentication((what) => found.push(what), uncounted, consensus === 'bft')
  const frame = Uint8Array.of(2, frameKinds.call, ...encodeCall({ id: 1, method, params }))
  const reply = { from: 'n1', to: 'n5', frame: Uint8Array.of(2, frameKinds.reply) }
  checker.passed({ from: 'n5', to: 'n1', frame })
  checker.passed(reply)
  expect(found).toHaveLength(count)
  checker.passed(reply)
  expect(found).toHaveLength(count + 1)
})

test('plain text after it was ended is found, at the door at once and on open links after a moment', () => {
  const found: string[] = []
  let nowMs = 1_000
  const checker = new EncryptionIsRequired(
    () => nowMs,
    (what) => found.push(what),
    uncounted,
  )
  checker.applied('n1', entry(1, 1), machine({ isRequired: false }))
  checker.said('n1', said(hello, nowMs))
  checker.applied('n1', entry(2, 1), machine({ isRequired: true }))
  checker.said('n1', said(refusal, nowMs))
  checker.said('n1', said(message, nowMs + 900))
  checker.said('n1', said(message, nowMs + 5_000, undefined, nowMs + 4_500))
  checker.said('n2', said(hello, nowMs))
  expect(found).toEqual([])
  checker.said('n1', said(hello, nowMs))
  checker.said('n1', said(message, nowMs + 1_100))
  expect(found).toEqual(['n1 lets somebody in who uses plain text', 'n1 goes on in plain text'])
  nowMs = 9_000
  checker.applied('n1', entry(3, 1), machine({ isRequired: false }))
  checker.said('n1', said(hello, nowMs))
  expect(found).toHaveLength(2)
})

test('void certificates that open a door are found, and revoked ones that keep it open', async () => {
  const certificates = simulatedCertificates(new SeededRandom(1))
  const authority = await certificates.found(0, 100_000)
  const { publicKey } = certificates.newKey()
  const wish = { holder: 'user/ada', publicKey, serial: 5, startMs: 1_000, endMs: 9_000, hosts: [] }
  const certificate = await certificates.issue(authority, wish)
  const shown = (): LinkSecurity => ({ binding: new Uint8Array(32), certificates: [certificate], isIssued: true })
  const found: string[] = []
  const checker = new CertificateValidity((what) => found.push(what), uncounted)
  const open = shown()
  checker.loaded('n1', machine({}))
  checker.said('n1', said(hello, 2_000, open))
  checker.said('n1', said(refusal, 9_500, shown()))
  checker.said('n1', said(message, 9_500, open))
  expect(found).toEqual([])
  checker.said('n1', said(hello, 9_500, shown()))
  checker.said('n1', said(hello, 500, shown()))
  expect(found.splice(0)).toEqual(Array(2).fill('n1 lets user/ada in, whose certificate is out of date'))

  checker.applied('n1', entry(2, 1), machine({ isRevoked: (_: string, serial: number) => serial <= 5 }))
  checker.said('n1', said(message, 3_000, open))
  checker.said('n1', said(message, 3_900, open))
  expect(found).toEqual([])
  checker.said('n1', said(message, 4_100, open))
  checker.said('n1', said(hello, 4_100, shown()))
  expect(found).toEqual([
    'n1 goes on with user/ada, who was revoked',
    'n1 lets user/ada in, whose certificate was revoked',
  ])
})
