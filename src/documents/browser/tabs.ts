/**
 * Detects which of the browser tabs that use a document database have closed, so that their unsent changes can be taken
 * over.
 *
 * With the Web Locks API (https://w3c.github.io/web-locks) each tab holds a lock for its lifetime. Pages that were not
 * served over https lack that API. There, tabs ping each other, and one that does not reply counts as closed. That can
 * be wrong, since browsers suspend hidden tabs, so the owner of a change list checks its ownership on every write.
 */
import type { Scheduler } from '../../../base/index.ts'

export interface Locks {
  request(name: string, hold: () => Promise<void>): Promise<unknown>
  query(): Promise<{ readonly held?: readonly { readonly name?: string }[] }>
}

export interface Channel {
  postMessage(message: unknown): void
  close(): void
  addEventListener(event: 'message', run: (event: { readonly data: unknown }) => void): void
}

export interface Tabs {
  /** Returns the given tabs that have closed. */
  ended(tabs: ReadonlySet<string>): Promise<ReadonlySet<string>>
  leave(): void
}

/** Proves that the tab `own` is alive by holding a lock. */
export async function lockedTabs(locks: Locks, database: string, own: string): Promise<Tabs> {
  const lockOf = (tab: string): string => `nitrostate ${database} ${tab}`
  let leave = (): void => undefined
  const left = new Promise<void>((resolve) => {
    leave = resolve
  })
  await new Promise<void>((resolve, reject) => {
    const hold = (): Promise<void> => {
      resolve()
      return left
    }
    locks.request(lockOf(own), hold).catch(reject)
  })
  return {
    leave,
    async ended(tabs) {
      const { held = [] } = await locks.query()
      const living = new Set(held.map(({ name }) => name))
      return new Set([...tabs].filter((tab) => !living.has(lockOf(tab))))
    },
  }
}

const ping = '?'
const answerMs = 1_000

/** Proves that the tab `own` is alive by replying to pings. */
export function answeringTabs(channel: Channel, own: string, scheduler: Scheduler): Tabs {
  const waiting = new Set<(tab: string) => void>()
  const post = channel.postMessage.bind(channel)
  channel.addEventListener('message', ({ data }) => {
    if (data === ping) post(own)
    else for (const heard of waiting) heard(String(data))
  })
  return {
    leave: () => channel.close(),
    ended(tabs) {
      const silent = new Set(tabs)
      silent.delete(own)
      if (silent.size === 0) return Promise.resolve(silent)
      return new Promise((resolve) => {
        const end = (): void => {
          timer.cancel()
          waiting.delete(heard)
          resolve(silent)
        }
        const heard = (tab: string): void => {
          if (silent.delete(tab) && silent.size === 0) end()
        }
        const timer = scheduler.after(answerMs, end)
        waiting.add(heard)
        post(ping)
      })
    },
  }
}
