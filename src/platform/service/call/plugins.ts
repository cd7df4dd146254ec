/** Runs outgoing service calls through the interceptors of an app's plugins. */
import type { Around, PassingCall } from '../api.ts'

/** Goes through all plugins, the first one outermost, and then makes the call. */
export function passThrough(
  around: readonly Around[],
  call: PassingCall,
  make: () => Promise<unknown>,
): Promise<unknown> {
  const step = async (at: number): Promise<unknown> => {
    const pass = around[at]
    return pass === undefined ? make() : pass(call, () => step(at + 1))
  }
  return step(0)
}

/** Like {@link intercept}, for streamed responses. An interceptor's `next()` resolves with the response iterable. */
export async function* passThroughMany(
  around: readonly Around[],
  call: PassingCall,
  make: () => AsyncIterable<unknown>,
): AsyncGenerator<unknown, void, undefined> {
  yield* (await passThrough(around, call, () => Promise.resolve(make()))) as AsyncIterable<unknown>
}
