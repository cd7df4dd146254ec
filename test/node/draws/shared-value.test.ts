/** A draw of three members, and who may ask for one. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { hex, utf8 } from '../../../base/index.ts'
import { verifyDraw } from '../../../src/draws/index.ts'
import { DrawingCluster, failureOf } from './cluster.ts'

let cluster: DrawingCluster
beforeEach(() => void (cluster = new DrawingCluster()))
afterEach(() => cluster.end())

describe('a draw', () => {
  test('is the same on every member and for clients, fits the key, and stays after all have stopped', async () => {
    await cluster.form('a', 'b', 'c')
    expect(cluster.node('a').status().draws).toBeUndefined()
    const client = await cluster.world.connect('b')
    const key = await client.draws.key()
    const all = await Promise.all([client, ...cluster.nodes.values()].map(({ draws }) => draws.draw('lottery/7')))
    const drawn = await client.draws.draw(utf8('lottery/7'))
    expect(all.map(({ value }) => hex(value))).toEqual(all.map(() => hex(drawn.value)))
    expect(verifyDraw(key, 'lottery/7', drawn)).toBe(true)
    expect((await client.admin.status()).draws).toEqual({
      hasShare: true,
      holders: ['a', 'b', 'c'],
      threshold: 2,
      unable: '',
    })
    await client.close()

    const longest = 'x'.repeat(1024)
    const long = await cluster.node('a').draws.draw(longest)
    await Promise.all(['a', 'b', 'c'].map((name) => cluster.stop(name)))
    await cluster.form('a', 'b', 'c')
    expect(await cluster.node('c').draws.draw(longest)).toEqual(long)
    expect(verifyDraw(key, 'later', await cluster.node('c').draws.draw('later'))).toBe(true)
    expect(cluster.warnings.filter((line) => /draws|share/.test(line))).toEqual([])
  })

  test('needs write permission on the key of its name, also to hear what was drawn', async () => {
    await cluster.start('a', {})
    const node = cluster.node('a')
    const { auth } = node
    await node.draws.draw('other/1')
    for (const name of ['root', 'ann']) await auth.userAdd(name, { password: 'a long password' })
    await auth.userGrantRole('root', 'root')
    await auth.roleAdd('player')
    await auth.roleGrantPermission('player', { access: 'write', key: 'lottery/', rangeEnd: 'lottery0' })
    await auth.userGrantRole('ann', 'player')
    await auth.enable()
    const ann = node.as(await auth.principalOf((await auth.authenticate('ann', 'a long password')).token))
    expect(verifyDraw(await ann.draws.key(), 'lottery/1', await ann.draws.draw('lottery/1'))).toBe(true)
    expect(await failureOf(ann.engine.command('nitro draws', 'draw', utf8('other/2')))).toMatch(/^PermissionDenied/)
    expect(await failureOf(ann.engine.query('nitro draws', 'value', utf8('other/1')))).toMatch(/^PermissionDenied/)
    expect(await failureOf(ann.admin.newDrawKey())).toMatch(/^PermissionDenied/)
    const before = await node.draws.key()
    await node.admin.newDrawKey()
    expect(await ann.draws.key()).not.toBe(before)
  })
})
