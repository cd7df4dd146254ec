/** A write that has timed out is still held by a member, while an earlier command of its process has a later deadline. */
import { expect, test, vi } from 'vitest'
import { okStatus } from '../../execution/codec.ts'
import { whenOrdered } from '../../src/api/codec.ts'
import { SignedSession } from '../../src/client/verify/signed-session.ts'
import { Replica } from '../../src/replica/replica.ts'
import { keyvStore, rateLimitStore, sessionStore } from '../../src/integrations/index.ts'
import { captureWarnings } from '../support/warnings.ts'
import { limiterWorld } from './limiter-world.ts'

const session = (user: string) => ({ cookie: {}, user })

/** For each store: two writes, a read, and what it gives after the second write. */
const cases = {
  'a cache': (store) => {
    const cache = keyvStore(store, { maxBytes: Infinity })
    return [() => cache.set('k', 'old'), () => cache.delete('k'), () => cache.get('k'), undefined]
  },
  'a cache that is cleared': (store) => {
    const cache = keyvStore(store, { maxBytes: Infinity })
    return [() => cache.clear(), () => cache.set('k', 'new'), () => cache.get('k'), 'new']
  },
  'a session': (store) => {
    const sessions = sessionStore(store)
    const save = (user: string) => () => sessions.set('k', session(user))
    return [save('old'), save('new'), () => sessions.get('k'), session('new')]
  },
  'a limiter': (store) => {
    const limiter = rateLimitStore(store)
    limiter.init({ windowMs: 600_000, limit: 5 })
    return [() => limiter.increment('k'), () => limiter.resetKey('k'), () => limiter.get('k'), undefined]
  },
}

test.each(Object.keys(cases))('a write of %s that has timed out does not undo a later one', async (name) => {
  captureWarnings()
  const { world, store, answer } = await limiterWorld()
  const [first, second, read, expected] = cases[name](store)
  await answer(store.put('opens the client session', ''))
  const { submit } = Replica.prototype
  const held: (() => void)[] = []
  const holding = vi.spyOn(Replica.prototype, 'submit').mockImplementation(function (...submission) {
    held.push(() => submit.apply(this, submission))
  })
  const patient = store.put('other', '', { timeoutMs: 60_000 })
  await expect(answer(first())).rejects.toMatchObject({ code: 'Timeout', executed: 'maybe' })
  holding.mockRestore()

  const later = second()
  await world.run(500)
  for (const deliver of held.toReversed()) deliver()
  await answer(Promise.all([patient, later]))
  expect(await answer(read())).toEqual(expected)
})

test('calls on all keys do not wait beyond their timeout for a write that has timed out', async () => {
  captureWarnings()
  const { world, store, answer } = await limiterWorld()
  const sessions = sessionStore(store)
  await answer(store.put('opens the client session', ''))
  using _holding = vi.spyOn(Replica.prototype, 'submit').mockImplementation(() => {})
  store.put('other', '', { timeoutMs: 3_600_000 }).catch(() => {})
  await expect(answer(sessions.set('k', session('old')))).rejects.toMatchObject({ code: 'Timeout' })

  const calls = [sessions.length(), sessions.clear()].map((call) => call.catch((error) => error))
  expect(await world.answer(Promise.all(calls), 11_000)).toMatchObject(
    Array(2).fill({ code: 'Timeout', executed: 'no' }),
  )
})

test.each(['is given up', 'is closed'])(
  "a verifying client's write that has timed out is in order once an earlier one %s",
  async (end) => {
    const { world } = await limiterWorld()
    // Only the command that opens the session is urgent, and gets an answer.
    const sender = {
      submit({ encode, answered, isUrgent }) {
        encode()
        if (isUrgent) answered({ isStored: false, result: Uint8Array.of(okStatus) })
      },
    }
    const signed = new SignedSession({ ...world.mortalClient('web', [], { followLeader: true }).ports, sender })
    const put = (timeoutMs: number) =>
      signed.command('kv', 'put', new Uint8Array(), { timeoutMs }).catch((error) => error)
    const [, late] = [put(5_000), put(100)]
    const ordered = vi.fn()
    void whenOrdered(await world.answer(late)).then(ordered)
    await world.run(1_000)
    expect(ordered).not.toHaveBeenCalled()

    if (end === 'is closed') signed.close()
    await world.run(end === 'is closed' ? 1 : 5_000)
    expect(ordered).toHaveBeenCalled()
  },
)
