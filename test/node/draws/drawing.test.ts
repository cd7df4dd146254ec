import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { encodeValue, concatBytes, utf8 } from '../../../base/index.ts'
import { drawMethods } from '../../../execution/index.ts'
import { verifyDraw } from '../../../src/draws/index.ts'
import { signStatement } from '../../../src/replica/draws/statements.ts'
import { MemberKeys } from '../../../src/replica/index.ts'
import { DrawingCluster, failureOf, missing } from './cluster.ts'

let cluster: DrawingCluster
beforeEach(() => void (cluster = new DrawingCluster()))
afterEach(() => cluster.end())

describe('a draw', () => {
  test('works on a node alone, which refuses names that are empty, too long or reserved', async () => {
    await cluster.start('a', {})
    const { draws, engine } = cluster.node('a')
    for (const name of ['', 'x'.repeat(1025), '\0tn']) {
      expect(await failureOf(draws.draw(name))).toMatch(/^InvalidArgument/)
      expect(await failureOf(engine.command('nitro draws', 'draw', utf8(name)))).toMatch(/^InvalidArgument/)
    }
    expect(await failureOf(engine.query('nitro draws', 'value', utf8('never drawn')))).toMatch(/^NotFound/)
    expect(verifyDraw(await draws.key(), 'größe', await draws.draw('größe'))).toBe(true)
  })

  test('goes on with one of three stopped, and is Unavailable with two', async () => {
    await cluster.form('a', 'b', 'c')
    await cluster.stop('c')
    const { draws } = cluster.node('a')
    expect(verifyDraw(await draws.key(), 'one', await draws.draw('one'))).toBe(true)
    await cluster.stop('b')
    expect(await failureOf(draws.draw('two'))).toMatch(/^Unavailable: .*is a majority of members up/)
    await Promise.all([cluster.start('b'), cluster.start('c')])
    await cluster.heldBy('a', 'b', 'c')
  })

  test('waits for its deadline if too few holders are there, names them, and comes when they are back', async () => {
    cluster.lacksPackage('c')
    await cluster.form('a', 'b', 'c')
    const { draws } = cluster.node('c')
    const key = await draws.key()
    expect(verifyDraw(key, 'passed on', await draws.draw('passed on'))).toBe(true)
    expect(cluster.node('c').status().draws).toEqual({
      hasShare: false,
      holders: ['a', 'b'],
      threshold: 2,
      unable: missing,
    })
    await cluster.stop('b')
    const startedMs = cluster.world.time.monotonicMs()
    expect(await failureOf(cluster.node('a').draws.draw('late', { timeoutMs: 7000 }))).toBe(
      "Unavailable: a draw needs 2 holders of the key (a, b), and b can't be reached",
    )
    expect(cluster.world.time.monotonicMs() - startedMs).toBeGreaterThan(6900)
    const late = draws.draw('late')
    await cluster.start('b')
    expect(verifyDraw(key, 'late', await late)).toBe(true)
  })

  test('is refused at once where the package is missing, and needs no restart once it is there', async () => {
    for (const name of ['a', 'b']) cluster.lacksPackage(name)
    await cluster.form('a', 'b', 'c')
    const { draws } = cluster.node('c')
    const startedMs = cluster.world.time.monotonicMs()
    expect(await failureOf(draws.draw('one'))).toMatch(new RegExp(`^Unavailable: .*${missing} on [ab], [ab]$`))
    expect(cluster.world.time.monotonicMs() - startedMs).toBeLessThan(1000)
    cluster.habits.clear()
    const drawn = await draws.draw('one')
    expect(verifyDraw(await draws.key(), 'one', drawn)).toBe(true)
  })
})

test('no client speaks for a member, no member for another, and only the leader begins a round', async () => {
  await cluster.form('a', 'b', 'c')
  const client = await cluster.world.connect('a')
  const { clusterId } = await client.admin.card()
  const members = await client.admin.members()
  const leader = members.find((one) => one.leader)!
  const other = members.find((one) => !one.leader)!
  const begin = { cluster: clusterId, round: 1, members: [other.id], isNew: true }
  const unsigned = concatBytes([new Uint8Array(64), encodeValue({ ...begin, by: leader.id })])
  for (const method of Object.keys(drawMethods).filter((name) => name !== 'draw')) {
    for (const args of [unsigned, utf8('x')]) {
      expect(await failureOf(client.engine.command('nitro draws', method, args))).toMatch(/^InvalidArgument/)
    }
  }
  const { pair } = (await MemberKeys.read(cluster.world.disk(other.name), 'data'))!
  const said = (method: 'begin' | 'want', fields: object): Promise<string> =>
    failureOf(
      client.engine.command(
        'nitro draws',
        method,
        signStatement(clusterId, method, { ...fields }, (text) => pair.sign(text)),
      ),
    )
  const want = { cluster: clusterId, rounds: 7, lost: 0 }
  expect(await said('begin', { ...begin, by: other.id })).toMatch(/^InvalidArgument/)
  expect(await said('want', { ...want, by: leader.id })).toMatch(/^InvalidArgument/)
  expect(await said('want', { ...want, by: other.id, cluster: new Uint8Array(32) })).toMatch(/^InvalidArgument/)
  expect(await said('want', { ...want, by: other.id })).toBe('none')
  await client.close()
})
