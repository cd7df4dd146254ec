import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { replaceFile } from '../../../base/index.ts'
import type { Sharing } from '../../../base/index.ts'
import { keyOfProof, verifyDraw } from '../../../src/draws/index.ts'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../../src/disk/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { DrawingCluster, failureOf } from './cluster.ts'

let cluster: DrawingCluster
beforeEach(() => void (cluster = new DrawingCluster()))
afterEach(() => cluster.end())

const flipped = (bytes: Uint8Array): Uint8Array => bytes.map((byte, at) => (at === bytes.length - 1 ? byte ^ 1 : byte))
const never = (): Promise<never> => Promise.reject(new Error('the thread has died'))

async function expectDrawBy(member: string, key: string, name: string): Promise<void> {
  expect(verifyDraw(key, name, await cluster.node(member).draws.draw(name))).toBe(true)
}

describe('a member that cheats', () => {
  test.each([
    ['and shows it again', Infinity],
    ['and then shows the right one', 1],
  ])('with a wrong share for one member, %s, is found, and all get a share', async (_, times) => {
    let dealt = 0
    cluster.habits.set('a', (honest) => ({
      async deal(task) {
        const dealing = await honest.deal(task)
        return dealt++ < times ? { ...dealing, shares: dealing.shares.with(1, flipped(dealing.shares[1]!)) } : dealing
      },
    }))
    await cluster.form('a', 'b', 'c')
    const key = await cluster.node('c').draws.key()
    expect(cluster.node('c').status().draws?.holders).toEqual(['a', 'b', 'c'])
    expect(cluster.warnings).toContain('b: a dealer of the key of draws has given a wrong share a')
    expect(dealt).toBe(2)
    await cluster.stop('a')
    await expectDrawBy('b', key, 'one')
  })

  test('by accusing all dealers keeps no key from forming', async () => {
    cluster.habits.set('a', () => ({ judge: () => Promise.resolve(false) }))
    await cluster.form('a', 'b', 'c')
    await expectDrawBy('b', await cluster.node('b').draws.key(), 'one')
  })

  test('with false parts is found, and changes no value', async () => {
    await cluster.form('a', 'b', 'c')
    const key = await cluster.node('a').draws.key()
    const ofOthers: Sharing['parts'] = (task) => Promise.resolve(new Uint8Array(96 * task.names.length).fill(1))
    cluster.habits.set('b', () => ({ parts: ofOthers }))
    for (const name of ['one', 'two', 'three']) await expectDrawBy('a', key, name)
    expect(cluster.warnings.filter((line) => line.includes('false part'))).toEqual([
      'a: a holder of the key of draws has sent a false part b',
    ])
  })
})

describe('the key', () => {
  test('stays when each member is replaced in turn, and every old secret is erased', async () => {
    await cluster.form('a', 'b', 'c')
    const key = await cluster.node('a').draws.key()
    await cluster.heldBy('a', 'b', 'c')
    const old = (await Promise.all(['a', 'b', 'c'].map((name) => cluster.secretsOf(name)))).flat()
    // The test does not wait for each resharing, because the leader does.
    for (const [name, by] of [
      ['a', 'b'],
      ['b', 'c'],
      ['c', 'a'],
    ] as const) {
      const node = cluster.node(name)
      await cluster.node(by).admin.replaceMember(name)
      expect((await node.stopped)?.code).toBe('Removed')
      expect(await cluster.secretsOf(name)).toEqual([])
      await cluster.join(name, by)
      // The next replacement is refused while the two members that remain have no link to each other.
      while ((await cluster.node(name).admin.members()).some(({ connected }) => !connected))
        await cluster.world.pass(20)
    }
    await cluster.heldBy('a', 'b', 'c')
    await cluster.world.pass(200)
    for (const name of ['a', 'b', 'c']) {
      const secrets = await cluster.secretsOf(name)
      expect(secrets).toHaveLength(1)
      expect(old).not.toContain(secrets[0])
    }
    await expectDrawBy('a', key, 'one')
  })

  test('stays while a cluster grows from one member to two and shrinks to the other one', async () => {
    await cluster.form('a')
    const key = await cluster.node('a').draws.key()
    await cluster.join('b', 'a')
    await cluster.heldBy('a', 'b')
    expect(cluster.node('b').status().draws?.threshold).toBe(2)
    await cluster.node('b').admin.removeMember('a')
    await cluster.stop('a')
    await expectDrawBy('b', key, 'one')
  })

  test('keeps the last holder but one from being removed, until it is given up', async () => {
    cluster.lacksPackage('c')
    await cluster.form('a', 'b', 'c')
    const first = await cluster.node('a').draws.draw('first')
    await cluster.stop('b')
    cluster.habits.clear()
    const { admin, draws } = cluster.node('a')
    expect(await failureOf(admin.removeMember('b'))).toMatch(/^UnsafeMembershipChange: .*b can't be reached.*--new-key/)
    await admin.newDrawKey()
    const key = await draws.key()
    expect(key).not.toBe(keyOfProof(first.proof))
    expect(await draws.draw('first')).toEqual(first)
    await cluster.join('d', 'a')
    await admin.removeMember('b')
    await cluster.heldBy('a', 'c', 'd')
    await expectDrawBy('d', key, 'second')
  })

  test('is dealt again for a member whose file is damaged; with two such files it is lost, and the error says what to do', async () => {
    const damage = async (name: string): Promise<void> => {
      await cluster.stop(name)
      const disk = cluster.world.disk(name)
      await replaceFile(disk, 'data', 'shares', flipped((await disk.readFile('data/shares'))!))
    }
    await cluster.form('a', 'b', 'c')
    const key = await cluster.node('a').draws.key()
    await damage('c')
    await cluster.start('c')
    await cluster.heldBy('a', 'b', 'c')
    expect(cluster.warnings.filter((line) => line.startsWith('c: the file shares is damaged'))).toHaveLength(1)
    await damage('a')
    await expectDrawBy('c', key, 'one')
    await damage('b')
    await Promise.all([cluster.start('a'), cluster.start('b')])
    expect(await failureOf(cluster.node('a').draws.draw('two'))).toMatch(/^Unavailable: .*only c is left.*--new-key/)
    await expectDrawBy('a', key, 'one')
    const { revision } = cluster.node('c').status()
    await cluster.world.pass(30_000)
    expect(cluster.node('c').status().revision).toBe(revision)
  })

  test('forms without a member that has lost its seed, which accuses nobody', async () => {
    cluster.habits.set('c', () => ({ deal: never }))
    await cluster.form('a', 'b', 'c')
    const asked = cluster.node('a').draws.key()
    await cluster.world.until(() =>
      cluster.warnings.some((line) => line.startsWith('c: this member could not maintain its share')),
    )
    // Hold the others in the verification of dealings, so that c returns within the round.
    let judge!: () => void
    const held = new Promise<void>((resolve) => (judge = resolve))
    for (const name of ['a', 'b'])
      cluster.habits.set(name, (honest) => ({ judge: (task) => held.then(() => honest.judge(task)) }))
    await cluster.stop('c')
    cluster.habits.delete('c')
    await cluster.world.disk('c').remove('data/shares')
    await cluster.start('c')
    await cluster.world.pass(1000)
    judge()
    await expectDrawBy('a', await asked, 'one')
    await cluster.heldBy('a', 'b', 'c')
    expect(cluster.warnings.filter((line) => line.includes('wrong share'))).toEqual([])
  })

  test('is another one in a cluster restored from a backup, which answers old names as before', async () => {
    await cluster.form('a')
    const first = await cluster.node('a').draws.draw('first')
    const files = cluster.world.disk('b')
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, 'backups/one', cluster.node('a').admin.snapshot(), nodeCrypto)
    await cluster.stop('a')
    const where = { file: 'backups/one', dataDir: 'data', name: 'b', listen: 'b:1' }
    await restoreSnapshot({ ...where, files, crypto: nodeCrypto, random: seededRandom(9) })
    await cluster.form('b')
    const { draws } = cluster.node('b')
    expect(await draws.draw('first')).toEqual(first)
    const key = await draws.key()
    expect(key).not.toBe(keyOfProof(first.proof))
    await expectDrawBy('b', key, 'second')
  })
})

test.each([false, true])(
  'a backup with streams and documents is restored, and tells if it has a key of draws: %s',
  async (has) => {
    await cluster.form('a')
    const { admin, draws, streams } = cluster.node('a')
    await streams.append(
      'shop/orders',
      Array.from({ length: 200 }, () => ({ value: 'placed'.repeat(200) })),
    )
    await using client = await cluster.world.connect('a')
    await using note = await client.store.doc('notes/1')
    await note.change((doc) => doc.text('body').insert(0, 'hello')).anchored()
    if (has) await draws.key()
    const files = cluster.world.disk('b')
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, 'backups/one', admin.snapshot(), nodeCrypto)
    const where = { file: 'backups/one', dataDir: 'data', name: 'b', listen: 'b:1' }
    const { hadDrawKey } = await restoreSnapshot({ ...where, files, crypto: nodeCrypto, random: seededRandom(9) })
    expect(hadDrawKey).toBe(has)
  },
)
