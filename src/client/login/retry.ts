/** Repeats a request that a node has refused because its login is out of date, for ordinary and for shared clients. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import { inTime } from '../../waiting/index.ts'
import type { ClientSettings } from '../options.ts'

export type RequestKind = 'read' | 'change'

/** Errors against which a new login may help. */
const loginErrors: ReadonlySet<string> = new Set(['AuthOldRevision', 'InvalidAuthToken', 'UserEmpty'])
export const loginAttemptsMax = 10

/**
 * Continues a request after its first failure: logs in and runs it again, for as long as the login is the cause.
 * A change is repeated only if it was certainly not executed. `logIn` gives up by throwing; `attempt` counts from 1.
 */
export async function retryWithNewLogin<T>(
  kind: RequestKind,
  failure: unknown,
  logIn: (refusal: NitroError, attempt: number) => Promise<void>,
  run: () => Promise<T>,
): Promise<T> {
  let error = failure
  for (let attempt = 1; ; attempt++) {
    if (!isNitroError(error) || !loginErrors.has(error.code)) throw error
    if (kind === 'change' && error.executed !== 'no') throw error
    await logIn(error, attempt)
    try {
      return await run()
    } catch (thrown) {
      error = thrown
    }
  }
}

/** Runs a request, and continues as {@link retryWithNewLogin} does within the request's time limit. */
export function requestWithLogin<T>(
  { ports: { clock, scheduler }, timeoutMs }: ClientSettings,
  kind: RequestKind,
  options: RequestOptions | undefined,
  renew: (refusal: NitroError) => Promise<void>,
  run: (options: RequestOptions | undefined) => Promise<T>,
): Promise<T> {
  const untilMs = clock.monotonicMs() + (options?.timeoutMs ?? timeoutMs)
  // Nearly every request succeeds at once: an async function around it would cost as much as its encryption.
  return run(options).catch((failure: unknown) => {
    const logIn = (refusal: NitroError, attempt: number): Promise<void> => {
      if (attempt === loginAttemptsMax || clock.monotonicMs() >= untilMs) throw refusal
      const late = (): Error =>
        new NitroError('Timeout', 'the client could not log in again in time', { executed: 'no', cause: refusal })
      // Only the wait ends: other requests may share the login.
      return inTime(scheduler, untilMs - clock.monotonicMs(), renew(refusal), options?.signal ?? undefined, late)
    }
    return retryWithNewLogin(kind, failure, logIn, () =>
      run({ ...options, timeoutMs: Math.max(1, untilMs - clock.monotonicMs()) }),
    )
  })
}
