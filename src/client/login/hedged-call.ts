/**
 * Makes one idempotent call to a cluster. If the first member is slow, the call goes to another one as well: a Byzantine
 * member can pass every probe of a connection, and still never order the call.
 */
import { pause } from '../../waiting/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import { RemoteClient } from '../client.ts'
import { checkOptions } from '../options.ts'
import type { ConnectOptions } from '../options.ts'
import type { Platform } from '../platform.ts'

const hedgeAfterMs = 2_500

/**
 * Resolves with the first success. Throws as `connect`, and what the first member answers. `isHedge` means that an earlier
 * member holds the call up, so a failure leads to the next member instead of back to that one.
 */
export async function hedgedCall(
  platform: Platform,
  options: ConnectOptions & { readonly endpoints: readonly string[] },
  method: string,
  params: CallParams,
  isHedge = false,
): Promise<CallValue> {
  const settings = checkOptions(options, platform)
  const client = new RemoteClient(settings, platform, undefined)
  const ended = new AbortController()
  const { signal } = ended
  if (isHedge) settings.signal?.addEventListener('abort', () => ended.abort())
  try {
    await client.connected()
    // The client may move on, but the call stays with this member.
    const asked = client.endpoint
    const first = client.call(method, params, { signal: settings.signal })
    let others: Promise<CallValue> | undefined
    const askOthers = (): Promise<CallValue> => {
      const endpoints = options.endpoints.filter((one) => one !== asked)
      if (signal.aborted || endpoints.length === 0 || endpoints.length === options.endpoints.length) return first
      others ??= hedgedCall(platform, { ...options, endpoints, signal }, method, params, true).catch(() => first)
      return others
    }
    const second = pause(settings.ports.scheduler, hedgeAfterMs, signal).then(askOthers)
    return await Promise.race([isHedge ? first.catch(askOthers) : first, second])
  } finally {
    ended.abort()
    await client.close()
  }
}
