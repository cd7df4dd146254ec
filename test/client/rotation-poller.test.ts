/** What a client logs when it cannot ask for rotations and revocations. */
import { expect, test } from 'vitest'
import { NitroError, silentLogger, systemScheduler } from '../../base/index.ts'
import { RotationPoller } from '../../src/client/login/rotation-poller.ts'

/** Polls three times while every call fails with this code, and returns the warnings. */
async function warningsOf(code) {
  const warnings: string[] = []
  const fail = () => Promise.reject(new NitroError(code, 'refused'))
  const settings = {
    identity: { followRotation: fail },
    revocations: { refresh: fail },
    logger: { ...silentLogger, warn: (_, message) => void warnings.push(message) },
    ports: { scheduler: { after: () => ({ cancel() {} }) } },
  }
  const poller = new RotationPoller(settings, { read: fail, change: fail })
  for (let i = 0; i < 3; i++) {
    poller.poll()
    await new Promise((resolve) => systemScheduler.endOfTurn(resolve))
  }
  return warnings
}

test('a client that was revoked does not blame a rotation', async () => {
  expect(await warningsOf('CertificateRevoked')).toEqual([])
})

test('another failure is logged once while it lasts', async () => {
  expect(await warningsOf('CertificateInvalid')).toEqual([
    expect.stringContaining('rotation'),
    expect.stringContaining('revocations'),
  ])
})
