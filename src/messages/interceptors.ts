/** Runs an app's handlers inside the interceptors of its plugins. */
import type { Around, PassingCall } from './context.ts'

/** Runs the plugins of a call, the first one outermost, and within them the handler. */
export function interceptHandler(
  interceptors: readonly Around[],
  passing: PassingCall,
  handle: () => unknown,
): unknown {
  const from = async (at: number): Promise<unknown> => {
    const plugin = interceptors[at]
    return plugin === undefined ? handle() : plugin(passing, () => from(at + 1))
  }
  return from(0)
}
