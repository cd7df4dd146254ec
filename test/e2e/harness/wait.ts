/** Polling and timeouts for end-to-end tests: waits until a condition holds, or checks that it keeps holding. */
import { setTimeout as delay } from 'node:timers/promises'
import { messageOf } from '../../../base/index.ts'
import { CheckFailed } from './report.ts'

/** How long to wait for something that must happen. It only guards against a hang, also on a busy machine. */
export const hangTimeoutMs = 60_000

export const sleep = (ms: number): Promise<void> => delay(ms)

/** Resolves as `work` does, or fails after `ms`. */
export function within<T>(ms: number, what: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new CheckFailed(`not within ${ms} ms: ${what}`)), ms)
    void work.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

/**
 * Polls `look` until it gives something other than undefined or false, and resolves with that. Errors count as "not yet";
 * the last one is part of the failure.
 */
export async function until<T>(
  what: string,
  look: () => Promise<T | undefined | false> | T | undefined | false,
  { timeoutMs = hangTimeoutMs, everyMs = 100, why = (): string => '' } = {},
): Promise<T> {
  const endMs = performance.now() + timeoutMs
  let last = ''
  for (;;) {
    try {
      const found = await look()
      if (found !== undefined && found !== false) return found
      last = ''
    } catch (error) {
      last = `: ${messageOf(error)}`
    }
    if (performance.now() > endMs) throw new CheckFailed(`not within ${timeoutMs} ms: ${what}${last}${indented(why())}`)
    await sleep(everyMs)
  }
}

const indented = (text: string): string => (text === '' ? '' : `\n${text}`)

/** Calls `look` repeatedly for `ms`; it must throw on a violation. Resolves with the number of calls. */
export async function checkRepeatedly(ms: number, look: () => Promise<void>, everyMs = 200): Promise<number> {
  const endMs = performance.now() + ms
  let looks = 0
  while (performance.now() < endMs) {
    await look()
    looks++
    await sleep(everyMs)
  }
  return looks
}
