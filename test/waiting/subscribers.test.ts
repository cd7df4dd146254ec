import { expect, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { Subscribers } from '../../src/waiting/index.ts'

test('two subscriptions of one listener end separately, also during a notification', () => {
  const subscribers = new Subscribers()
  const listener = vi.fn()
  subscribers.subscribe(() => unsubscribe())
  const unsubscribe = subscribers.subscribe(listener)
  subscribers.subscribe(listener)
  subscribers.notify()
  expect(listener).toHaveBeenCalledOnce()
})

test.each([0, 1])(
  'the error of a listener is logged, and is a rejection only if the process has a handler: %i',
  (handlers) => {
    using _ = vi.spyOn(process, 'listenerCount').mockReturnValue(handlers)
    const error = vi.fn()
    const subscribers = new Subscribers()
    const listener = vi.fn()
    subscribers.subscribe(() => JSON.parse('?'))
    subscribers.subscribe(listener)
    using reject = vi.spyOn(Promise, 'reject').mockReturnValue(undefined)
    subscribers.notify({ ...silentLogger, error })
    expect(error).toHaveBeenCalledOnce()
    expect(reject.mock.calls).toEqual(handlers === 0 ? [] : [[expect.any(SyntaxError)]])
    expect(listener).toHaveBeenCalledOnce()
  },
)
