/**
 * The page script of the offline editing test. Each tab polls the test script for commands, and reports their results.
 */
import { connect } from 'nitrostate'
import type { Client } from 'nitrostate'
import { resultOf, transact } from '../../../../src/documents/browser/indexed-db.ts'
import type { IndexedDatabases } from '../../../../src/documents/browser/indexed-db.ts'

declare const location: { readonly search: string; reload(): void }
declare const indexedDB: IndexedDatabases
declare const window: { open(address: string): unknown }

export type TabCommand =
  /** Append to the local text. */
  | { readonly kind: 'type'; readonly text: string }
  /** Report the text once it contains all these words and all changes of this page are committed. */
  | { readonly kind: 'settle'; readonly words: readonly string[] }
  /** Report once the device has stored that all changes are committed, which it does a second after the last commit. */
  | { readonly kind: 'stored' }
  | { readonly kind: 'reload' }
  | { readonly kind: 'open'; readonly address: string }
  /** Use the other parts of the client, too. */
  | { readonly kind: 'use' }

/** A tab's reply to a command. */
export interface TabAnswer {
  readonly text?: string
  /** The number of uncommitted changes. */
  readonly open?: number
  readonly used?: undefined | { readonly seen: string | undefined; readonly token: number; readonly leader: string }
  readonly error?: string
}

const parameters = new URLSearchParams(location.search)
const tab = parameters.get('tab') ?? ''
const endpoints = [parameters.get('endpoint') ?? '']

async function use(client: Client): Promise<TabAnswer['used']> {
  const watch = client.store.watch({ key: 'page/mode' })
  await watch.opened
  await client.store.put('page/mode', 'blue')
  let seen: string | undefined
  for await (const { events } of watch) {
    seen = events[0]?.entry?.text()
    break
  }
  const token = await client.sync.withLock('page', (lock) => lock.token)
  return { seen, token, leader: (await client.admin.status()).leader }
}

const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 50))

async function journalsAreEmpty(): Promise<void> {
  const database = await resultOf(indexedDB.open('notes', 1))
  const items = (): Promise<unknown[]> =>
    transact(database, ['items'], ['readonly', 'relaxed'], (store) => resultOf(store.getAllKeys()))
  while ((await items()).length > 0) await pause()
  database.close()
}

async function work(): Promise<never> {
  const client = await connect({ endpoints, storage: 'notes' })
  const note = await client.store.doc('page/note')
  const body = note.text('body')
  const obey = async (order: TabCommand): Promise<TabAnswer> => {
    switch (order.kind) {
      case 'type':
        note.change((doc) => doc.text('body').insert(body.length, order.text))
        break
      case 'settle':
        while (note.open > 0 || !order.words.every((word) => body.toString().includes(word))) await pause()
        break
      case 'stored':
        await journalsAreEmpty()
        break
      case 'reload':
        location.reload()
        // Never resolve, so that the next command goes to the reloaded page.
        return new Promise(() => undefined)
      case 'open':
        window.open(order.address)
        break
      case 'use':
        return { used: await use(client) }
    }
    return { text: body.toString(), open: note.open }
  }
  for (;;) {
    const order = (await (await fetch(`/orders/${tab}`)).json()) as TabCommand
    const answer = await obey(order).catch((error: unknown) => ({ error: String(error) }))
    await fetch(`/answers/${tab}`, { method: 'POST', body: JSON.stringify(answer) })
  }
}

/** Tries to connect and reports the error. A page that is not allowed must be rejected at its first request. */
async function tryConnect(): Promise<void> {
  const error = await connect({ endpoints }).then(() => 'it was let in', String)
  await fetch(`/answers/${tab}`, { method: 'POST', body: JSON.stringify({ error }) })
}

await (tab === 'stranger' ? tryConnect() : work())
