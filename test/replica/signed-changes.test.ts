/** What a BFT member checks before it votes for a signed change or joins by one. */
import { expect, test } from 'vitest'
import { ByteWriter, NitroError, hex } from '../../base/index.ts'
import { encodeCommand, encodeSignatureRule } from '../../execution/index.ts'
import type { Epochs } from '../../src/proofs/epochs.ts'
import { decodeChange } from '../../src/proofs/signed-change.ts'
import type { Change } from '../../src/proofs/signed-change.ts'
import { PendingChange } from '../../src/replica/simplex/pending-change.ts'
import { verifyAdmission } from '../../src/replica/simplex/verify-admission.ts'
import { MemoryFiles, nodeCrypto } from '../../src/disk/index.ts'
import { endOf, founded, member, operator, signed, withOperators } from '../proofs/history.ts'
import { smallFilesIn } from '../../src/replica/data/small-files.ts'

function command(program: string, method: string, args: Uint8Array): Uint8Array {
  const writer = new ByteWriter()
  encodeCommand(writer, { program, method, args })
  return writer.take()
}

function verdictOn(change: Partial<Change>, isFlagOn = true): string {
  const epochs = founded()
  const pending = new PendingChange(
    () => epochs,
    () => isFlagOn,
  )
  const content = pending.asContent({ judge: () => 'yes' } as never, { seen: () => undefined } as never)
  return content.judge(endOf(epochs, signed(epochs, change, [0])).block, new Set())
}

test('a member votes for version 2 only once flag 15 is on in its own state', () => {
  expect([verdictOn({}), verdictOn({}, false)]).toEqual(['yes', 'wait'])
})

test('a member votes for no change that would halt a machine or swell the history', () => {
  const rule = command('auth', 'requireSignatures', encodeSignatureRule({ isRequired: false }))
  expect(verdictOn({ orders: [rule] })).toBe('yes')
  const large = command('auth', 'requireSignatures', new Uint8Array(20_000))
  const orders = [rule.with(2, 200), Uint8Array.of(), command('kv', 'put', new Uint8Array(4)), large]
  for (const order of orders) expect(verdictOn({ orders: [order] })).toBe('never')
  expect(verdictOn({ fuel: 5 })).toBe('never')
  expect(verdictOn({ moving: [{ name: 'n1', address: 'n2:1' }] })).toBe('never')
})

test('a change counts as applied although a member has dropped a spare signature', async () => {
  const epochs = withOperators(4)
  const pending = new PendingChange(
    () => epochs,
    () => true,
  )
  const done = pending.submit(signed(epochs, {}, [0, 1, 2, 3]))
  pending.applied({ change: decodeChange(signed(epochs, {}, [0, 1, 2])), refusal: undefined } as never)
  await expect(done).resolves.toBeUndefined()
})

test('the sender of a change learns that the machine has refused its order', async () => {
  const epochs = founded()
  const pending = new PendingChange(
    () => epochs,
    () => true,
  )
  const change = signed(epochs, {}, [0])
  const done = pending.submit(change)
  pending.applied({ change: decodeChange(change), refusal: new NitroError('RoleNotFound', 'no role') } as never)
  await expect(done).rejects.toMatchObject({ code: 'RoleNotFound', message: expect.stringContaining('refused one') })
})

async function admit(epochs: Epochs, id: number, knownOperator: number): Promise<string> {
  const files = new MemoryFiles()
  await files.makeDirectory('data')
  const directory = {
    identity: member(id),
    keys: { pair: { publicKeys: member(id).keys } },
    options: { operator: operator(knownOperator).key },
    smallFiles: smallFilesIn(files, 'data'),
    ports: { crypto: nodeCrypto },
  }
  const { configuration } = await verifyAdmission({ id, proof: epochs.proof } as never, directory as never)
  return hex(configuration.clusterId)
}

test('a node joins by the key of any operator, and of nobody else', async () => {
  const epochs = withOperators(4)
  epochs.learn(endOf(epochs, signed(epochs, { joining: [member(5)] }, [1, 2, 3])))
  for (const known of [0, 3]) expect(await admit(epochs, 5, known)).toBe(hex(epochs.clusterId))
  await expect(admit(epochs, 5, 4)).rejects.toThrow('have another operator')
})

test('a node does not join a cluster that a member has made up with it as a founder', async () => {
  await expect(admit(founded([1, 2, 3, 4, 5]), 5, 0)).rejects.toThrow('show no change that admits n5')
})
