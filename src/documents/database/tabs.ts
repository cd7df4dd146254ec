/**
 * Which tabs use a database. With the Web Locks API (https://w3c.github.io/web-locks) each has a lock that ends with it. Pages that did not
 * come over https have no such locks: there, tabs ask each other, and one that gives no answer counts as ended. That may be wrong, as
 * browsers stop tabs that nobody sees; so a list's holder always checks that it still is one.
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
  /** Of these tabs, those that have ended. */
  ended(tabs: ReadonlySet<string>): Promise<ReadonlySet<string>>
  leave(): void
}

/** Announces the tab `own` by a lock. */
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

const question = '?'
const answerMs = 1_000

/** Announces the tab `own` by answering others. */
export function answeringTabs(channel: Channel, own: string, scheduler: Scheduler): Tabs {
  const waiting = new Set<(tab: string) => void>()
  const say = channel.postMessage.bind(channel)
  channel.addEventListener('message', ({ data }) => {
    if (data === question) say(own)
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
        say(question)
      })
    },
  }
}
