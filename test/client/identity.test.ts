import { expect, test } from 'vitest'
import { certificateBackdateMs } from '../../base/index.ts'
import { Identity } from '../../src/client/index.ts'
import { nodeCertificates as certificates } from '../../src/identity/index.ts'

const [start, day] = [Date.UTC(2030, 0, 1), 86_400_000]

const authority = await certificates.found(start, start + 7000 * day)
/** Issues a certificate for four days, by a clock that shows `atMs`. */
const issue = async (key: Uint8Array, publicKey: Uint8Array, atMs = start) => {
  const dates = { startMs: atMs - certificateBackdateMs, endMs: atMs + 4 * day }
  const certificate = await certificates.issue(authority, {
    ...dates,
    publicKey,
    holder: 'user/ada',
    serial: 1,
    hosts: [],
  })
  return { key, certificate, authority: authority.certificate, endpoints: [] }
}

test('a certificate is renewed halfway, and no clock makes its holder ask for one after the other', async () => {
  const first = certificates.newKey()
  let wallMs = start
  const identity = new Identity(await issue(first.key, first.publicKey), { certificates, wallMs: () => wallMs })
  expect(identity.renewInMs).toBe(2 * day)
  // This clock is a year ahead, so every certificate looks expired.
  wallMs = start + 365 * day
  expect(identity.renewInMs).toBe(0)
  await identity.renew((publicKey) => issue(first.key, publicKey))
  expect(identity.renewInMs).toBe(day)
  wallMs += day
  expect(identity.renewInMs).toBe(0)
  // After the clock is corrected, the certificate's real age counts.
  wallMs = start + day
  expect(identity.renewInMs).toBe(day)
})

test('a good certificate is not given up for one of a member whose clock is wrong, until little of its time is left', async () => {
  const { key, publicKey } = certificates.newKey()
  let wallMs = start + 2 * day
  const identity = new Identity(await issue(key, publicKey), { certificates, wallMs: () => wallMs })
  const { content } = identity
  const renew = (aheadMs: number): Promise<void> => identity.renew((own) => issue(key, own, wallMs + aheadMs))
  for (const aheadMs of [day / 2, -5 * day]) {
    await expect(renew(aheadMs)).rejects.toMatchObject({ code: 'CertificateInvalid' })
    expect(identity.content).toBe(content)
  }
  // The next renewal is soon, but not immediate.
  expect(identity.renewInMs).toBe(day / 16)
  wallMs = start + 3 * day
  expect(identity.renewInMs).toBe(0)
  await renew(day / 2)
  expect(identity.content).not.toBe(content)
})
