import { expect, test, vi } from 'vitest'
import { below } from '../../base/index.ts'
import { sessionStore } from '../../src/integrations/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { SeededRandom } from '../../src/testing/runtime/random.ts'
import { testSeed } from '../support/seed.ts'
import { captureWarnings } from '../support/warnings.ts'

async function begin(size = 1, seed = 1) {
  captureWarnings()
  const world = cluster(size, { seed })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const answer = (call) => world.answer(call, 60_000)
  return { world, answer, store: world.node('n1').store }
}

/** What the calls give if each ends before the next begins. Null stands for a destroyed session. */
function model() {
  const records = new Map<string, object | null>()
  return {
    get: (id) => records.get(id) ?? null,
    set: (id, session) => void (records.get(id) !== null && records.set(id, session)),
    compareAndSet: (id, _, session) => (records.get(id) ? void records.set(id, session) : 'ENOENT'),
    touch: () => undefined,
    destroy: (id) => void records.set(id, null),
    clear: () => records.clear(),
  }
}

test.each([0, 1])('calls that nobody awaits keep their order through changes of leader (run %d)', async (run) => {
  const { world, answer } = await begin(3, testSeed + run)
  const random = new SeededRandom(testSeed + run)
  const expected = model()
  const methods = Object.entries({ get: 30, set: 30, compareAndSet: 10, touch: 5, destroy: 2, clear: 1 }).flatMap(
    ([method, weight]) => Array<string>(weight).fill(method),
  )
  let count = 0
  for (const end of ['stop', 'crash']) {
    const old = world.leader()
    const sessions = sessionStore(world.node(world.names.find((name) => name !== old)).store)
    const results: Promise<unknown>[] = []
    const wanted: unknown[] = []
    const issue = (method: string, id: string) => {
      const args = { clear: [], get: [id], destroy: [id], compareAndSet: [id, id, { count }] }[method] ?? [
        id,
        { count },
      ]
      wanted.push(expected[method](...args))
      results.push(sessions[method](...args).catch((error) => error.code))
      count++
    }
    for (let step = 0; step < 150; step++) {
      if (step === 50) void world[end](old)
      issue(methods[below(random, methods.length)], `s${below(random, 4)}`)
      if (below(random, 3) === 0) await world.clock.advance(below(random, step < 60 ? 8 : 80))
    }
    for (const id of ['s0', 's1', 's2', 's3']) issue('get', id)
    expect(await answer(Promise.all(results))).toEqual(wanted)
    world.restart(old)
    await world.until(() => world.converged(), 20_000)
  }
})

// expressjs/session#309
test('reads and listings see a save that was not awaited, as it was at the time of its call', async () => {
  const { store, answer } = await begin()
  const sessions = sessionStore(store)
  const session = { user: 'ann' }
  void sessions.get('a')
  void sessions.set('a', session)
  session.user = 'bob'
  const reads = Promise.all([sessions.get('a'), sessionStore(store).get('a'), sessions.ids(), sessions.length()])
  expect(await answer(reads)).toEqual([{ user: 'ann' }, { user: 'ann' }, ['a'], 1])
})

test('a change that is taken back while it is being saved is written too', async () => {
  const { store, answer } = await begin()
  const sessions = sessionStore(store)
  const session = { user: 'ann', save() {} }
  const first = sessions.set('a', session)
  void sessions.set('a', Object.assign(session, { user: 'bob' }))
  await answer(first.then(() => sessions.set('a', Object.assign(session, { user: 'ann' }))))
  expect(await answer(sessions.get('a'))).toEqual({ user: 'ann' })
})

test('reads and writes of a busy session share their requests', async () => {
  const { store, answer } = await begin()
  const sessions = sessionStore(store)
  const [get, txn] = [vi.spyOn(store, 'get'), vi.spyOn(store, 'txn')]
  const sessionsSet = Array.from({ length: 300 }, (_, count) => ({ count }))
  const reads = sessionsSet.map((session) => (void sessions.set('a', session), sessions.get('a')))
  expect(await answer(Promise.all(reads))).toEqual(sessionsSet)
  expect([get.mock.calls.length, txn.mock.calls.length]).toEqual([1, 2])
})

test('a refused save fails alone, and the calls that share its turn do not see it', async () => {
  const { store, answer } = await begin()
  const sessions = sessionStore(store)
  const saves = ['ann', 'bob', 'x'.repeat(2 << 20)].map((user) => sessions.set('a', { user }).catch(({ code }) => code))
  const results = await answer(Promise.all([...saves, sessions.get('a')]))
  expect(results).toEqual([undefined, undefined, 'ValueTooLarge', { user: 'bob' }])
})

test('saves that share a turn do not undo a logout on another replica', async () => {
  const { world, store, answer } = await begin(3)
  const [sessions, other] = [sessionStore(store), sessionStore(world.node('n2').store)]
  const read = store.get.bind(store)
  vi.spyOn(store, 'get').mockImplementationOnce(async (key) => {
    const entry = await read(key)
    await other.destroy('a')
    return entry
  })
  await answer(Promise.all(['ann', 'bob', 'cy'].map((user) => sessions.set('a', { user }))))
  expect(await answer(sessions.get('a'))).toBeNull()
})
