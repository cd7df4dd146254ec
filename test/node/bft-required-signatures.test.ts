/** What members still do by themselves once signatures are required, and what a restore makes of the requirement. */
import { expect, test } from 'vitest'
import { hex } from '../../base/index.ts'
import { encodeSignatureRule } from '../../execution/index.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import { changeText, withSignatures } from '../../src/proofs/signed-change.ts'
import { nodeCrypto, nodeKeys, saveSnapshotFile } from '../../src/disk/index.ts'
import { withoutClock } from '../support/restoring.ts'
import { call } from '../execution/harness.ts'
import { key } from './signed-members.ts'
import { BftWorld, encrypted } from './trust/bft-world.ts'

const other = nodeKeys.pair(new Uint8Array(32).fill(8))
const publicKeyOf = (pair) => pair.publicKeys.subarray(0, 32)

async function setRequired({ admin }, isRequired, by = key) {
  const { clusterId, epoch } = await admin.card()
  const orders = [call('auth', 'requireSignatures', encodeSignatureRule({ isRequired }))]
  const text = changeText({ clusterId, epoch, leaving: [], joining: [], orders })
  await admin.changeMembers(withSignatures(text, [{ key: publicKeyOf(by), signature: by.sign(text) }]))
}

/** Founds a cluster that requires signatures, and restores its backup into a new one. */
async function restored(world, names, options) {
  const old = await world.found(encrypted)
  await old[0].store.put('a', '1')
  await setRequired(old[0], true)
  const chunks = []
  for await (const chunk of old[0].admin.snapshot()) chunks.push(chunk.slice())
  await Promise.all(old.map((node) => node.close()))
  const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
  for (const name of names) {
    const files = world.disk(name)
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, 'backups/one', chunks, nodeCrypto)
    await restoreSnapshot({
      ...withoutClock,
      file: 'backups/one',
      dataDir: 'data',
      name,
      listen: `${name}:1`,
      peers,
      files,
    })
  }
  world.usual = options
  return world.form(...names)
}

test('a member starts again, and reads, but neither its owner nor its initial settings change anything', async () => {
  await using world = new BftWorld()
  const [a, b] = await world.found(encrypted)
  await a.store.put('a', '1')
  await setRequired(a, true)
  const again = await world.restart(b, { initialSettings: { quotaKeys: 1 } })
  await expect(again.store.put('a', '2')).rejects.toMatchObject({ code: 'SignatureRequired', executed: 'no' })
  await world.pass(3_000)
  const { refused, commands } = a.replica.group.machine.billing.spendingOf(2)
  await world.pass(3_000)
  expect(a.replica.group.machine.billing.spendingOf(2)).toMatchObject({ refused, commands })
  expect([(await again.store.get('a')).text(), (await again.admin.settings()).quotaKeys]).toEqual(['1', 0])
})

test.each([
  ['Raft', ['r'], { consensus: 'raft' }],
  ['BFT without an operator', ['e', 'f', 'g', 'h'], { consensus: 'bft', operator: undefined, ...encrypted }],
])('a restore into %s ends the requirement', async (_, names, options) => {
  await using world = new BftWorld()
  const [node] = await restored(world, names, options)
  await node.store.put('b', '2')
  expect((await node.store.get('a')).text()).toBe('1')
})

test('a restore into BFT keeps the requirement, until the new operator ends it', async () => {
  await using world = new BftWorld()
  const options = { consensus: 'bft', operator: hex(publicKeyOf(other)), ...encrypted }
  const [node] = await restored(world, ['e', 'f', 'g', 'h'], options)
  await expect(node.store.put('b', '2')).rejects.toMatchObject({ code: 'SignatureRequired' })
  await setRequired(node, false, other)
  await node.store.put('b', '2')
})
