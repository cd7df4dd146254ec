/** Tests draws (the random beacon) on BFT with real curve arithmetic, under virtual time. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { concatBytes, emptyBytes, utf8 } from '../../base/index.ts'
import { verifyDraw } from '../../src/draws/index.ts'
import { DrawsContext } from '../../src/replica/draws/context.ts'
import { signStatement } from '../../src/replica/draws/statements.ts'
import { newKeyOrderText } from '../../src/replica/index.ts'
import { nodeKeys } from '../../src/disk/index.ts'
import { simulatedSharing } from '../../src/testing/ports/secret-sharing.ts'
import { pause } from '../../src/waiting/index.ts'
import { DrawingCluster, failureOf } from './draws/cluster.ts'
import { change, key as operatorKey, operator } from './signed-members.ts'

const founders = ['a', 'b', 'c', 'd']
let cluster: DrawingCluster

beforeEach(async () => {
  cluster = new DrawingCluster()
  cluster.world.usual = { consensus: 'bft', operator }
  await cluster.form(...founders)
})
afterEach(() => cluster.end())

async function expectDraw(member: string, key: string, name: string): Promise<void> {
  expect(verifyDraw(key, name, await cluster.node(member).draws.draw(name))).toBe(true)
}

async function changeMembers(by: string, names: string[], leaving: string[] = []): Promise<void> {
  for (const name of names) cluster.nodes.set(name, await cluster.world.open(name, { join: [`${by}:1`] }))
  await change(cluster.node(by), { joining: names.map((name) => cluster.node(name)), leaving })
  for (const name of leaving) await cluster.stop(name)
  await cluster.heldBy(...cluster.nodes.keys())
}

async function orderFor(key: string, by = operatorKey): Promise<Uint8Array> {
  return by.sign(newKeyOrderText((await cluster.node('a').admin.card()).clusterId, key))
}

test('the key survives the replacement of every member', async () => {
  const key = await cluster.node('a').draws.key()
  const first = await cluster.node('a').draws.draw('first')
  for (const [leaving, by, joining] of ['abe', 'bcf', 'cdg', 'deh']) await changeMembers(by, [joining], [leaving])
  expect(await cluster.node('h').draws.draw('first')).toEqual(first)
  await expectDraw('h', key, 'second')
})

test('the key survives growing from four members to seven, of which two are silent afterwards', async () => {
  const key = await cluster.node('a').draws.key()
  await changeMembers('a', ['e', 'f', 'g'])
  expect(cluster.node('g').status().draws?.threshold).toBe(3)
  for (const name of ['a', 'b']) await cluster.stop(name)
  await expectDraw('g', key, 'two are silent')
})

test('a key is made while one member is down, and that member gets its share when it returns', async () => {
  await cluster.world.until(() => cluster.node('a').status().active.includes('flag 12'))
  await cluster.stop('d')
  const key = await cluster.node('a').draws.key()
  await cluster.start('d')
  await cluster.heldBy(...founders)
  await expectDraw('d', key, 'back')
})

test('a change that leaves too few holders of the key is refused without force', async () => {
  await cluster.world.until(() => cluster.node('a').status().active.includes('flag 12'))
  await cluster.stop('d')
  await cluster.node('a').draws.key()
  const joining = [await cluster.world.open('e', { join: ['a:1'] })]
  cluster.nodes.set('e', joining[0])
  const replaceC = (force?: boolean) => change(cluster.node('a'), { joining, leaving: ['c'], force })
  await expect(replaceC()).rejects.toMatchObject({ code: 'UnsafeMembershipChange', details: { reason: 'draws' } })
  expect((await cluster.node('a').admin.card()).epoch).toBe(0)
  await replaceC(true)
})

test('a dealer cannot raise the threshold with a longer polynomial', async () => {
  cluster.habits.set('d', (honest) => ({ deal: (task) => honest.deal({ ...task, threshold: 4 }) }))
  const key = await cluster.node('a').draws.key()
  await cluster.stop('d')
  await expectDraw('a', key, 'three are left')
})

test('no honest member signs for a draw with the signature of another name', async () => {
  const key = await cluster.node('a').draws.key()
  const { proof } = await cluster.node('a').draws.draw('favourable')
  cluster.habits.set('d', () => ({ combine: async () => ({ signatures: [proof.subarray(0, 48)] }) }))
  expect(await failureOf(cluster.node('d').draws.draw('lottery', { timeoutMs: 500 }))).toMatch(/^Unavailable/)
  expect(cluster.warnings).toContain('a: a member has asked to settle a draw with a false signature d')
  await expectDraw('a', key, 'lottery')
})

test('draws go on while one member keeps asking slow workers for full batches', async () => {
  const { scheduler } = cluster.world.clientPorts
  const quick = simulatedSharing()
  for (const name of founders) {
    let last = Promise.resolve()
    const work = (ms: number): Promise<void> => (last = last.then(() => pause(scheduler, ms)))
    cluster.habits.set(name, () => ({
      ...quick,
      parts: (task) => work(120 * task.names.length).then(() => quick.parts(task)),
    }))
  }
  const send = vi.spyOn(DrawsContext.prototype, 'send')
  onTestFinished(() => send.mockRestore())
  await cluster.node('d').draws.draw('bait')
  const [liar] = send.mock.contexts as DrawsContext[]
  const names = Array.from({ length: 64 }, () => utf8('bait'))
  for (let id = 0; id < 300; id++) liar.send(1 + (id % 3), { kind: 'ask', id, round: 1, names })
  expect(await failureOf(cluster.node('a').draws.draw('lottery', { timeoutMs: 3_000 }))).toBe('none')
})

test('many names at once all get their true values', async () => {
  const key = await cluster.node('a').draws.key()
  await Promise.all(Array.from({ length: 12 }, (_, number) => expectDraw('a', key, `lot/${number}`)))
})

test("a member's client cannot make statements in its name", async () => {
  const node = cluster.node('a')
  await node.draws.key()
  const vote = signStatement(emptyBytes, 'want', { by: node.status().id, replaces: 1 }, () => new Uint8Array(64))
  expect(await failureOf(node.engine.command('nitro draws', 'want', vote))).toMatch(/^InvalidArgument: only members/)
  for (const method of ['begin', 'close', 'settle'])
    expect(await failureOf(node.engine.command('nitro draws', method, vote))).toMatch(/^ProtocolMismatch/)
})

test("the operator's order makes one new key, and no other signature does", async () => {
  const { admin, draws } = cluster.node('a')
  const old = await draws.key()
  await draws.draw('before')
  const signed = await orderFor(old)
  const stranger = await orderFor(old, nodeKeys.pair(new Uint8Array(32)))
  for (const wrong of [stranger, emptyBytes, concatBytes([signed, utf8('x')])])
    expect(await failureOf(admin.newDrawKey({ signed: wrong }))).toMatch(/^PermissionDenied/)
  await admin.newDrawKey({ signed })
  const key = await draws.key()
  expect(key).not.toBe(old)
  expect(await failureOf(admin.newDrawKey({ signed }))).toMatch(/^PermissionDenied/)
  await expectDraw('b', old, 'before')
  await expectDraw('b', key, 'after')
})

test('the owner of one member gets no new key, but the owners of two do', async () => {
  const old = await cluster.node('a').draws.key()
  expect(await failureOf(cluster.node('a').admin.newDrawKey())).toMatch(/^Unavailable: .*owners of 2 members must ask/)
  expect(await cluster.node('a').draws.key()).toBe(old)
  await cluster.node('b').admin.newDrawKey()
  expect(await cluster.node('a').draws.key()).not.toBe(old)
})
