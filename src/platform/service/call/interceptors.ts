/** Runs outgoing service calls through the interceptors of an app's plugins. */
import type { Around, PassingCall } from '../../../messages/index.ts'

/** Goes through all plugins, the first one outermost, and then makes the call. */
export function intercept(
  interceptors: readonly Around[],
  call: PassingCall,
  make: () => Promise<unknown>,
): Promise<unknown> {
  const step = async (at: number): Promise<unknown> => {
    const pass = interceptors[at]
    return pass === undefined ? make() : pass(call, () => step(at + 1))
  }
  return step(0)
}

/** Like {@link intercept}, for streamed responses. An interceptor's `next()` resolves with the response iterable. */
export async function* interceptStreaming(
  interceptors: readonly Around[],
  call: PassingCall,
  make: () => AsyncIterable<unknown>,
): AsyncGenerator<unknown, void, undefined> {
  yield* (await intercept(interceptors, call, () => Promise.resolve(make()))) as AsyncIterable<unknown>
}
