import { expect, test } from 'vitest'
import { checkFingerprint } from '../../src/cli/signed-membership.ts'
import { fingerprintOf } from '../../src/replica/index.ts'
import { nodeCrypto } from '../../src/disk/index.ts'

test('a node on another machine needs its fingerprint to join a cluster that requires TLS', async () => {
  const node = { name: 'n5', address: 'n5.example:7401', keys: new Uint8Array(64) }
  const [encrypted, plain] = [async () => true, async () => false]
  await expect(checkFingerprint(node, undefined, encrypted)).rejects.toThrow('give --fingerprint')
  await expect(checkFingerprint(node, ['00'], plain)).rejects.toMatchObject({ code: 'CertificateInvalid' })
  await checkFingerprint(node, ['00', fingerprintOf(nodeCrypto, node.keys)], encrypted)
  await checkFingerprint(node, undefined, plain)
  await checkFingerprint({ ...node, address: '127.0.0.1:7405' }, undefined, encrypted)
})
